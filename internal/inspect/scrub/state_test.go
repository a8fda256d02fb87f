package scrub

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

func TestRunInTheFutureIsForgotten(t *testing.T) {
	for age, wantKept := range map[time.Duration]bool{time.Hour: true, -time.Hour: false} {
		line, err := lineOf(&record{Runs: &runs{Last: time.Now().Add(-age).UnixMilli()}})
		if err != nil {
			t.Fatal(err)
		}
		s := newState(nil)
		if _, err := s.load(line, time.Now().UnixMilli()); err != nil {
			t.Fatal(err)
		}
		if kept := s.runs.Last != 0; kept != wantKept {
			t.Errorf("a run %v ago: kept is %v", age, kept)
		}
	}
}

// Logs take turns by the time of their last read, so one with a time in the future would always come last.
func TestReadInTheFutureIsForgotten(t *testing.T) {
	line, err := lineOf(&record{Path: "log", Read: time.Now().Add(time.Hour).UnixMilli()})
	if err != nil {
		t.Fatal(err)
	}
	s := newState(nil)
	if _, err := s.load(line, time.Now().UnixMilli()); err != nil || s.records["log"].Read != 0 {
		t.Errorf("%+v, %v", s.records["log"], err)
	}
}

func TestTheStateStaysReadable(t *testing.T) {
	original := limit.ScrubState
	defer func() { limit.ScrubState = original }()
	limit.ScrubState.MiB = 1
	path, now := filepath.Join(t.TempDir(), "state"), time.UnixMilli(1)
	s, _, err := openState(path, nil, now)
	if err != nil {
		t.Fatal(err)
	}
	// Three records fit, however often they are replaced.
	for i, letter := range "abcabcd" {
		err := s.appendRecord(&record{Path: strings.Repeat(string(letter), 300<<10)})
		if isTooMuch := letter == 'd'; errors.As(err, new(limit.Error)) != isTooMuch {
			t.Fatalf("record %d: %v", i, err)
		}
	}
	s.dir.Close()
	if s, _, err = openState(path, nil, now); err != nil {
		t.Fatal(err)
	}
	defer s.dir.Close()
	if logs := len(s.records) - 1; logs != 3 {
		t.Errorf("the state has %d logs", logs)
	}
}
