package loose

import "testing"

func TestOnlyCommittedValuesThatNothingReplacesAreNeeded(t *testing.T) {
	for picture, want := range map[string]int64{
		"123|4|":          3,
		"121|4|":          2,
		"123|2|3|":        1,
		"k=v |  k= |":     0,
		"k=v   k= | 1|":   0,
		"A|+|":            1,
		"A|-|":            0,
		"A|1|":            0,
		"a|B+|":           0,
		"a|B-|":           1,
		"a|B|":            1,
		"Ab|+|":           1,
		"A|b+|":           0,
		"12|A23+| K=v +|": 1,
	} {
		if got := withLooseSegments(t, picture, 0).compacted().need(); got.Records != want || got.AreKeysUnknown {
			t.Errorf("%s: got %+v, want %d", picture, got, want)
		}
	}
}

func TestOnlyARecordThatTheCleanerHasSeenReplacesAnother(t *testing.T) {
	for cleanedTo, want := range map[int64]int64{0: 2, 2: 2, 3: 2, 4: 1, 5: 0} {
		s := withLooseSegments(t, "9|12|12|3", 1).compacted()
		s.log.CleanedTo = cleanedTo
		if got := s.need().Records; got != want {
			t.Errorf("cleaned to %d: got %d records, want %d", cleanedTo, got, want)
		}
	}
}

func TestAllRecordsCountIfTheKeysDoNotFitIntoMemory(t *testing.T) {
	defer func(usual int) { mostKeys = usual }(mostKeys)
	mostKeys = 2
	if got := withLooseSegments(t, "123|123|", 0).compacted().need(); !got.AreKeysUnknown || got.Records != 3 || got.Verdict() != Ask {
		t.Errorf("got %+v", got)
	}
	if got := withLooseSegments(t, "12|34567|", 0).compacted().need(); got.Records != 2 || got.AreKeysUnknown {
		t.Errorf("the keys of later logs needn't be kept, but got %+v", got)
	}
}

func TestATombstoneOrAMarkerIsOnlyNeededIfTheLogHasWhatItEnds(t *testing.T) {
	for picture, want := range map[string]int64{
		"k=v k=w | k= | 1|":    1,
		"j=v     | k= | 1|":    0,
		"k=      | k= | 1|":    0,
		"k=v     | k= | k=w |": 0,
		"k=v | K= - | 1|":      0,
		"1 | k= | K=v -|":      0,
		"A | + | 1|":           1,
		"A | - | 1|":           1,
		"A+ | + | 1|":          0,
		"(A) | + | 1|":         0,
		"A' | + | +'|":         0,
	} {
		if got := withLooseSegments(t, picture, 1).compacted().need(); got.Records != want {
			t.Errorf("%s: got %+v, want %d", picture, got, want)
		}
	}
}

func TestAValueMustOnlyReturnIfNoTombstoneCanHaveExpired(t *testing.T) {
	for name, c := range map[string]struct {
		now, then string
		want      Verdict
	}{
		"the copy ends before a possible tombstone": {"1...|4", "12", Ask},
		"it has the tombstone":                      {"1..3|4", "1 k=v k= 3", MayGo},
		"it reaches the newest segment":             {"1..3|4", "1223", MustReturn},
		"it ends with an empty segment":             {"1...|4", "12..|", MustReturn},
	} {
		if got := withOldCopy(t, c.now, c.then).compacted().need(); got.Verdict() != c.want {
			t.Errorf("%s: got %+v, want %d", name, got, c.want)
		}
	}
}
