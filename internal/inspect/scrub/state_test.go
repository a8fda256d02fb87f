package scrub

import (
	"testing"
	"time"
)

func TestRunInTheFutureIsForgotten(t *testing.T) {
	for age, wantKept := range map[time.Duration]bool{time.Hour: true, -time.Hour: false} {
		line, err := (&record{Runs: &runs{Last: time.Now().Add(-age).UnixMilli()}}).line()
		if err != nil {
			t.Fatal(err)
		}
		s := &state{records: map[string]*record{}, runs: &runs{}}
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
	line, err := (&record{Path: "log", Read: time.Now().Add(time.Hour).UnixMilli()}).line()
	if err != nil {
		t.Fatal(err)
	}
	s := &state{records: map[string]*record{}, runs: &runs{}}
	if _, err := s.load(line, time.Now().UnixMilli()); err != nil || s.records["log"].Read != 0 {
		t.Errorf("%+v, %v", s.records["log"], err)
	}
}
