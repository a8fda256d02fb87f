package evidence

import (
	"math"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestExplanationOfALateBeginning(t *testing.T) {
	const note, warning, lost = finding.Info, finding.Warning, finding.Error
	for _, c := range []struct {
		name string
		in   lateBeginning
		want finding.Severity
	}{
		{"nothing explains it", lateBeginning{inLogDir: true}, lost},
		{"outside a log dir", lateBeginning{}, note},
		{"a listed log start of 0", lateBeginning{inLogDir: true, logStartListed: true}, note},
		{"the metadata shows that it isn't tiered", lateBeginning{inLogDir: true, logStartListed: true, topicKnown: true, tieringPossible: true}, lost},
		{"a later log start, and tiering", lateBeginning{inLogDir: true, logStartListed: true, logStart: 5, tieringPossible: true}, warning},
		{"a later log start, and no tiering", lateBeginning{inLogDir: true, logStartListed: true, logStart: 5}, lost},
		{"tiering, but no listed log start", lateBeginning{inLogDir: true, tieringPossible: true}, lost},
		{"over a known size", lateBeginning{inLogDir: true, overSize: true, retention: Retention{BytesKnown: true}}, note},
		{"over a known age", lateBeginning{inLogDir: true, overAge: true, retention: Retention{MsKnown: true}}, note},
		{"within known limits", lateBeginning{inLogDir: true, retention: Retention{MsKnown: true, BytesKnown: true}}, lost},
		{"over a size that the topic may override", lateBeginning{inLogDir: true, overSize: true, retention: Retention{MsKnown: true}}, warning},
		{"over an age that the topic may override", lateBeginning{inLogDir: true, overAge: true, retention: Retention{BytesKnown: true}}, warning},
		{"over an age that only the broker may override", lateBeginning{inLogDir: true, overAge: true, topicKnown: true}, note},
		{"renamed, and perhaps expired", lateBeginning{inLogDir: true, overAge: true, topicKnown: true, renamed: true}, lost},
		{"renamed, and of unknown age", lateBeginning{inLogDir: true, ageUnknown: true, renamed: true}, lost},
		{"renamed, and certainly expired", lateBeginning{inLogDir: true, overAge: true, retention: Retention{MsKnown: true}, renamed: true}, note},
		{"another broker has deleted them", lateBeginning{inLogDir: true, deletedElsewhere: true}, note},
		{"a split", lateBeginning{inLogDir: true, mayBeSplit: true}, note},
		{"a split of old records", lateBeginning{inLogDir: true, mayBeSplit: true, overAge: true}, note},
	} {
		if got := c.in.explanation(); got.severity != c.want || (got.why == "") != (c.want == lost) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestWhichExplanationsGuessTheRetention(t *testing.T) {
	for _, c := range []struct {
		name string
		in   lateBeginning
		want bool
	}{
		{"the topic may override it", lateBeginning{overAge: true}, true},
		{"the broker may override it", lateBeginning{overAge: true, topicKnown: true}, true},
		{"the age is unknown", lateBeginning{ageUnknown: true, retention: Retention{MsKnown: true}}, true},
		{"it is known", lateBeginning{overAge: true, retention: Retention{MsKnown: true}}, false},
		{"another broker has applied it", lateBeginning{overAge: true, deletedElsewhere: true}, false},
		{"each broker of a tiered topic keeps other segments", lateBeginning{overAge: true, logStartListed: true, logStart: 5, tieringPossible: true}, false},
	} {
		c.in.inLogDir = true
		if got := c.in.explanation(); got.guessesRetention != c.want {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestMayBeSplit(t *testing.T) {
	const lastFitting = 10 + math.MaxInt32
	for _, c := range []struct {
		name string
		in   firstSegments
		want bool
	}{
		{"all offsets fit", firstSegments{baseOffset: 100, lastOffset: lastFitting}, false},
		{"the last offset overflows", firstSegments{baseOffset: 100, lastOffset: lastFitting + 1}, true},
		{"the broker rolled there", firstSegments{baseOffset: 100, lastOffset: lastFitting + 1, hadProducers: true}, false},
		{"only the first offset fits", firstSegments{baseOffset: lastFitting, lastOffset: lastFitting + 9}, true},
		{"billions of records were deleted", firstSegments{baseOffset: lastFitting + 1, lastOffset: lastFitting + 9}, false},
		{"billions of records were compacted", firstSegments{baseOffset: lastFitting + 1, lastOffset: lastFitting + 9, compacted: true}, true},
	} {
		c.in.epochStart = 10
		if got := c.in.mayBeSplit(); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
