package latest

import (
	"errors"
	"testing"

	"github.com/kafsck/kafsck/internal/check/intact"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/store/storetest"
)

// neededRecordsOf draws a log, of which one segment is the candidate.
func neededRecordsOf(t *testing.T, segment int, picture string) (int64, error) {
	p := storetest.Open(t, drawn.New(t, picture).Replica(0)).Targets()[0].Partition
	logs := intact.Logs(p.Logs(), p)
	counts, err := Needed(t.Context(), logs, logs[segment:segment+1])
	return counts[logs[segment]], err
}

func TestOnlyCommittedValuesThatNothingReplacesAreNeeded(t *testing.T) {
	for picture, want := range map[string]int64{
		"123|4":          3,
		"121|4":          2,
		"123|2|3":        1,
		"k=v |  k= ":     0,
		"k=v   k= | 1":   0,
		"A|+":            1,
		"A|-":            0,
		"A|1":            0,
		"a|B+":           0,
		"a|B-":           1,
		"a|B":            1,
		"Ab|+":           1,
		"A|b+":           0,
		"12|A23+| K=v +": 1,
	} {
		if got, err := neededRecordsOf(t, 0, picture); got != want || err != nil {
			t.Errorf("%s: got %d, %v, want %d", picture, got, err, want)
		}
	}
}

func TestNeededRecordsAreUnknownIfTheKeysDoNotFitIntoMemory(t *testing.T) {
	defer func(usual int) { mostKeys = usual }(mostKeys)
	mostKeys = 2
	if _, err := neededRecordsOf(t, 0, "123|123"); !errors.Is(err, ErrTooManyKeys) {
		t.Errorf("got %v", err)
	}
	if got, err := neededRecordsOf(t, 0, "12|34567"); got != 2 || err != nil {
		t.Errorf("the keys of later logs needn't be kept, but got %d, %v", got, err)
	}
}

func TestATombstoneIsOnlyNeededIfTheLogHasAValueThatItDeletes(t *testing.T) {
	for picture, want := range map[string]int64{
		"k=v k=w | k= | 1":   1,
		"j=v     | k= | 1":   0,
		"k=      | k= | 1":   0,
		"k=v     | k= | k=w": 0,
		"k=v | K= - | 1":     0,
		"1 | k= | K=v -":     0,
	} {
		if got, err := neededRecordsOf(t, 1, picture); got != want || err != nil {
			t.Errorf("%s: got %d, %v, want %d", picture, got, err, want)
		}
	}
}
