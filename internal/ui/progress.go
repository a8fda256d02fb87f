package ui

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/kafsck/kafsck/internal/text"
)

// progressInterval is how often the bar is drawn: often enough to look alive, rarely
// enough to cost nothing.
const progressInterval = 200 * time.Millisecond

// progress is a bar on stderr. Data may go to the same terminal, so the bar is removed
// before each write, and isn't drawn while a line of data is unfinished.
type progress struct {
	w io.Writer

	mu       sync.Mutex
	timer    *time.Timer // nil while no bar runs
	total    int64       // 0 if unknown
	findings int64
	drawn    int  // columns on the screen
	unended  bool // whether the last line of data is incomplete
}

// StartProgress starts a bar, if the run shows one. total returns how many bytes there
// are to read, 0 if unknown. read returns a count of the bytes read, from any goroutine.
func (p *Printer) StartProgress(total, read func() int64) {
	p.StopProgress()
	p.bar.update(func(b *progress) {
		b.total = total()
		began := time.Now()
		readBefore := read()
		var timer *time.Timer
		timer = time.AfterFunc(progressInterval, func() {
			b.update(func(b *progress) {
				if b.timer != timer { // this bar was stopped or replaced meanwhile
					return
				}
				if bytes := read() - readBefore; bytes > 0 && !b.unended {
					b.draw(text.Cut(b.line(bytes, time.Since(began)), TerminalWidth(b.w)-1))
				}
				timer.Reset(progressInterval)
			})
		})
		b.timer = timer
	})
}

// MoreToRead adds to the total of the bar.
func (p *Printer) MoreToRead(bytes int64) {
	p.bar.update(func(b *progress) { b.total += bytes })
}

// Found counts one more finding in the bar.
func (p *Printer) Found() { p.bar.update(func(b *progress) { b.findings++ }) }

// StopProgress removes the bar, if there is one.
func (p *Printer) StopProgress() {
	p.bar.update(func(b *progress) {
		if b.timer != nil {
			b.timer.Stop()
			b.timer = nil
		}
		b.draw("")
	})
}

// update calls change under the lock, unless the run shows no bar.
func (b *progress) update(change func(*progress)) {
	if b != nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		change(b)
	}
}

func (b *progress) line(bytes int64, elapsed time.Duration) string {
	const (
		cells       = 16  // the width of the bar in columns
		mostSeconds = 1e9 // keeps the estimate from overflowing a time.Duration
	)
	rate := float64(bytes) / elapsed.Seconds()
	line := fmt.Sprintf("%s, %s/s", text.Size(bytes), text.Size(int64(rate)))
	if b.total > 0 {
		// The total is an estimate, so the work may go on beyond it.
		share := min(float64(bytes)/float64(b.total), 0.99)
		left := time.Duration(min(float64(max(b.total-bytes, 0))/rate, mostSeconds)) * time.Second
		line = fmt.Sprintf("%2.0f%% [%-*s] %s, %s left", 100*share, cells, strings.Repeat("█", int(share*cells)), line, text.Period(left))
	}
	if b.findings > 0 {
		line += ", " + text.Count(b.findings, "finding")
	}
	return line
}

// draw overwrites the bar, and leaves the cursor at the start of the line.
func (b *progress) draw(line string) {
	if line != "" || b.drawn > 0 {
		// A bar that can't be drawn must not stop the work.
		_, _ = fmt.Fprintf(b.w, "\r%-*s\r", b.drawn, line)
		b.drawn = text.Width(line)
	}
}

// guard returns a writer for a stream that shares the terminal with the bar.
func (b *progress) guard(w io.Writer) io.Writer { return &guardedWriter{b, w} }

type guardedWriter struct {
	bar *progress
	w   io.Writer
}

func (g *guardedWriter) Write(data []byte) (n int, err error) {
	if len(data) > 0 {
		g.bar.update(func(b *progress) {
			b.draw("")
			b.unended = data[len(data)-1] != '\n'
			n, err = g.w.Write(data)
		})
	}
	return n, err
}
