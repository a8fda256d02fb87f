package ui

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
)

// screen emulates as much of a terminal as the bar and the data need: characters,
// line ends and carriage returns. Anything else fails the test.
type screen struct {
	t      *testing.T
	mu     sync.Mutex
	lines  [][]rune
	column int
	drawn  []string // the last line at each carriage return
}

func (s *screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.lines) == 0 {
		s.lines = [][]rune{nil}
	}
	for rest := b; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		rest = rest[size:]
		last := &s.lines[len(s.lines)-1]
		switch {
		case r == '\n':
			s.lines = append(s.lines, nil)
			s.column = 0
		case r == '\r':
			if line := strings.TrimRight(string(*last), " "); line != "" {
				s.drawn = append(s.drawn, line)
			}
			s.column = 0
		case r < ' ' || r == 0x7f || r == utf8.RuneError:
			s.t.Errorf("%q reached the terminal", r)
		default:
			for len(*last) <= s.column {
				*last = append(*last, ' ')
			}
			(*last)[s.column] = r
			s.column++
		}
	}
	return len(b), nil
}

// text returns the text on the screen, without spaces at line ends.
func (s *screen) text() string {
	var lines []string
	for _, l := range s.lines {
		lines = append(lines, strings.TrimRight(string(l), " "))
	}
	return strings.Join(lines, "\n")
}

// Data, notes and the bar share a terminal, written by several goroutines: at the
// end the screen shows the data and the notes, complete and in order.
func TestProgressLeavesDataAlone(t *testing.T) {
	var read atomic.Int64
	synctest.Test(t, func(t *testing.T) {
		s := &screen{t: t}
		p := New(s, s, Options{Progress: Always})
		p.StartProgress(func() int64 { return 1000 }, read.Load)
		// isTerminal returns false for the screen, so stdout is guarded here.
		out, notes := p.bar.guard(s), p.stderr
		var want strings.Builder
		for i := range 100 {
			time.Sleep(70 * time.Millisecond)
			read.Add(10)
			line := fmt.Sprintf("baseOffset: %d käse\n", i)
			want.WriteString(line)
			if i%3 == 0 {
				// Write half of the line now, and the rest when a bar would have
				// been due.
				_, _ = io.WriteString(out, line[:7])
				time.Sleep(3 * progressInterval)
				line = line[7:]
			}
			_, _ = io.WriteString(out, line)
			if i%10 == 0 {
				p.Found()
				want.WriteString("kafsck: note\n")
				_, _ = io.WriteString(notes, "kafsck: note\n")
			}
		}
		time.Sleep(2 * progressInterval)
		p.StopProgress()
		p.StopProgress() // calling it twice is harmless
		if got := s.text(); got != want.String() {
			t.Errorf("on the screen:\n%s", got)
		}
		last := s.drawn[len(s.drawn)-1]
		for _, part := range []string{"10 findings", "99%", "kB", "B/s", "["} {
			if !strings.Contains(last, part) {
				t.Errorf("the bar %q doesn't show %q", last, part)
			}
		}
	})
}

// The total is an estimate, so the work may go on when the bar is full.
func TestProgressBeyondItsTotal(t *testing.T) {
	var read atomic.Int64
	for _, total := range []int64{1, 1000, 0} {
		synctest.Test(t, func(t *testing.T) {
			s := &screen{t: t}
			p := New(io.Discard, s, Options{Progress: Always})
			p.StartProgress(func() int64 { return total }, read.Load)
			for range 10 {
				read.Add(5000)
				time.Sleep(progressInterval)
			}
			p.StopProgress()
			if len(s.drawn) < 5 {
				t.Errorf("total %d: drawn %d times", total, len(s.drawn))
			}
			if got := s.text(); got != "" {
				t.Errorf("total %d: left behind: %q", total, got)
			}
		})
	}
}

func TestProgressNamesThePhaseAndOnlyATimeThatItKnows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var read atomic.Int64
		s := &screen{t: t}
		p := New(io.Discard, s, Options{Progress: Always})
		p.StartProgress(func() int64 { return 400 }, read.Load)
		defer p.StopProgress()
		afterReading := func(bytes int64, want string) {
			t.Helper()
			read.Add(bytes)
			time.Sleep(time.Second)
			synctest.Wait()
			if got := s.text(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		p.BeginPhase(progress.Phase{Doing: "checking", Partitions: 200})
		afterReading(100, "checking 1 of 200 partitions: 25%, 100 B, 100 B/s, 3s left")
		p.PartitionDone()
		p.MoreToRead(400)
		afterReading(100, "checking 2 of 200 partitions: 25%, 200 B, 100 B/s, 6s left")
		afterReading(700, "checking 2 of 200 partitions: 900 B, 300 B/s")
		p.Wrote(50, 100)
		afterReading(0, "writing: 50% [████████        ] 50 B, 50 B/s, 1s left")
		p.Wrote(100, 100)
		afterReading(0, "putting the files in place")
		for _, want := range progress.Over(p, "verifying", []string{"1 of 2 partitions: 10 B", "2 of 2 partitions: 20 B"}) {
			p.MoreToRead(1000)
			afterReading(10, "verifying "+want+", 10 B/s")
		}
		afterReading(10, "10 B, 10 B/s")
	})
}

func TestWantsProgress(t *testing.T) {
	for _, c := range []struct {
		progress     When
		quiet, wants bool
	}{
		{"auto", false, false}, {"always", false, true}, {"never", false, false},
		{"auto", true, false}, {"always", true, false}, {"never", true, false},
	} {
		if p := New(io.Discard, io.Discard, Options{Progress: c.progress, Quiet: c.quiet}); (p.bar != nil) != c.wants {
			t.Errorf("%s, quiet %v, no terminal: want a bar: %v", c.progress, c.quiet, c.wants)
		}
	}
}

// Without a bar, nothing is counted, and the command writes directly to its streams.
func TestNoProgress(t *testing.T) {
	p := New(io.Discard, io.Discard, Options{})
	p.StartProgress(nil, nil)
	p.Found()
	p.StopProgress()
	if p.stderr != io.Discard {
		t.Error("something is in between")
	}
}
