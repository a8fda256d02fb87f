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
		if _, err := s.load(line); err != nil {
			t.Fatal(err)
		}
		if kept := s.runs.Last != 0; kept != wantKept {
			t.Errorf("a run %v ago: kept is %v", age, kept)
		}
	}
}
