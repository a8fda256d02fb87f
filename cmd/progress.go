package cmd

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// progressInterval is how often the bar is drawn: often enough to look alive,
// rarely enough to cost nothing.
const progressInterval = 200 * time.Millisecond

// bytesRead returns how much was read so far. Tests replace it.
var bytesRead = readonly.BytesRead

// progress draws a bar on stderr: bytes, rate, time left, findings so far. A
// nil progress draws nothing; all methods take it.
//
// Only its own goroutine draws, and only while no data is being written and no
// line of data is unfinished on the screen, so that data on the same terminal
// is never garbled: see streams.
type progress struct {
	bar      *progressbar.ProgressBar
	max      int64
	begin    int64 // bytesRead at the start
	findings atomic.Int64

	mu       sync.Mutex // held while writing to the terminal
	onScreen bool       // whether the bar is on the screen
	unended  bool       // whether the last line of data is incomplete

	stop chan struct{}
	done chan struct{}
}

// wantsProgress reports whether to draw a bar.
func (g *globalOptions) wantsProgress() (bool, error) {
	switch g.progress {
	case "auto":
		return !g.quiet && isTerminal(g.streams.Err), nil
	case "always":
		return !g.quiet, nil
	case "never":
		return false, nil
	}
	return false, usageErrorf("--progress %q: auto, always or never", g.progress)
}

// startProgress starts a bar. total returns how many bytes there are to read, 0 if
// unknown; it is only called if there is a bar. From then on the streams of the run
// remove the bar before anything else is written. Call finish when the work is
// done, even after an error.
func (g *globalOptions) startProgress(total func() int64) (*progress, error) {
	wanted, err := g.wantsProgress()
	if err != nil || !wanted {
		return nil, err
	}
	p := newProgress(g.streams.Err, total())
	g.streams = p.guard(g.streams)
	go p.run()
	return p, nil
}

func newProgress(w io.Writer, total int64) *progress {
	size := total
	if size <= 0 {
		size = -1
	}
	p := &progress{
		max: total, begin: bytesRead(), stop: make(chan struct{}), done: make(chan struct{}),
		bar: progressbar.NewOptions64(size,
			progressbar.OptionSetWriter(w),
			progressbar.OptionSetWidth(24),
			progressbar.OptionShowBytes(true),
			progressbar.OptionShowCount(),
			progressbar.OptionSetPredictTime(total > 0),
			// A new description alone is no reason to draw again.
			progressbar.OptionThrottle(progressInterval/2),
			progressbar.OptionSetRenderBlankState(false),
			progressbar.OptionSetElapsedTime(true),
			// For an unknown length the library would draw from its own goroutine.
			progressbar.OptionSetSpinnerChangeInterval(0),
		),
	}
	// Otherwise the library measures the time from its first drawing.
	p.bar.StartWithoutRender()
	return p
}

// more adds to the number of bytes to read.
func (p *progress) more(bytes int64) {
	if p == nil || p.max <= 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.max += bytes
	p.bar.ChangeMax64(p.max)
}

// found counts one more finding.
func (p *progress) found() {
	if p != nil {
		p.findings.Add(1)
	}
}

func (p *progress) run() {
	defer close(p.done)
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for {
		select {
		case <-p.stop:
			return
		case <-ticker.C:
			p.draw()
		}
	}
}

func (p *progress) draw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	bytes := bytesRead() - p.begin
	if p.max > 0 {
		// When the library reaches the maximum, it stops drawing.
		bytes = min(bytes, p.max-1)
	}
	if p.unended || bytes <= 0 {
		return
	}
	// A bar that can't be drawn must not stop the work.
	_ = p.bar.Set64(bytes)
	p.bar.Describe(findingsSoFar(p.findings.Load()))
	p.onScreen = true
}

// findingsSoFar returns the number of findings as text, "" for 0.
func findingsSoFar(n int64) string {
	switch n {
	case 0:
		return ""
	case 1:
		return "1 finding"
	}
	return fmt.Sprintf("%d findings", n)
}

// finish stops the bar and removes it from the screen.
func (p *progress) finish() {
	if p == nil {
		return
	}
	p.mu.Lock()
	stopped := false
	select {
	case <-p.stop:
		stopped = true
	default:
		close(p.stop)
	}
	p.mu.Unlock()
	if stopped {
		return
	}
	<-p.done
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
}

// clear removes the bar from the screen; the caller holds p.mu.
func (p *progress) clear() {
	if p.onScreen {
		_ = p.bar.Clear()
		p.onScreen = false
	}
}

// guard returns the streams to use while a bar may be drawn. Before anything is
// written to the terminal, the bar is removed. stdout stays as it is if it is no
// terminal.
func (p *progress) guard(s Streams) Streams {
	if isTerminal(s.Out) {
		s.Out = &guardedWriter{p, s.Out}
	}
	s.Err = &guardedWriter{p, s.Err}
	return s
}

// guardedWriter writes to a terminal that also shows a bar.
type guardedWriter struct {
	p *progress
	w io.Writer
}

func (g *guardedWriter) Write(b []byte) (int, error) {
	g.p.mu.Lock()
	defer g.p.mu.Unlock()
	if len(b) == 0 {
		return 0, nil
	}
	g.p.clear()
	g.p.unended = b[len(b)-1] != '\n'
	return g.w.Write(b)
}
