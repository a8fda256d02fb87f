package indexcheck

import (
	"math"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
)

// loadWith checks an .index and a .timeindex, for a first segment with this log.
func (l fakeLog) loadWith(t *testing.T, index, times pairs, end End) *Loaded {
	s := &Loaded{
		IsFirst: true,
		Log:     l.bytes(),
		Offsets: offsetsOf(t, index.offsets()),
		Times:   timesOf(t, times.times()),
	}
	if end.Newest && end.Growing {
		s.Use = Active
	}
	l.feed(s.Offsets, &end)
	l.feed(s.Times, &end)
	s.End = end
	return s
}

func TestHarmOfAnIndexThatIsTooLargeToMap(t *testing.T) {
	const largestMapping = math.MaxInt32
	for _, c := range []struct {
		kind  indexfile.Kind
		bytes int64
		want  []finding.Harm
	}{
		{indexfile.Offset, largestMapping, nil},
		{indexfile.Offset, largestMapping + 1, []finding.Harm{finding.FetchesFail, finding.WrongTimeLookups}},
		{indexfile.Time, largestMapping, nil},
		{indexfile.Time, largestMapping + 1, []finding.Harm{finding.WrongTimeLookups}},
	} {
		s := validLog(2).loadWith(t, pairs{{19, 100}}, pairs{{2000, 19}}, rolled)
		s.Offsets.Layout.FileBytes = c.bytes
		s.Times.Layout.FileBytes = c.bytes
		if got := harmsOf(s.Effects(t.Context(), c.kind)); !slices.Equal(got, c.want) {
			t.Errorf("%v of %d bytes: %v, want %v", c.kind, c.bytes, got, c.want)
		}
	}
}

func TestOnlyAHarmlessErrorOfATxnIndexGetsAnAllClear(t *testing.T) {
	for severity, want := range map[finding.Severity]bool{finding.Error: true, finding.Warning: false} {
		f := finding.At(finding.TxnIndexMismatch, "0.txnindex")
		f.Severity = severity
		new(Loaded).Explain(indexfile.Txn, []*finding.Finding{&f}, nil)
		if f.Internal.MisleadsNobody != want {
			t.Errorf("%s: %+v", severity, f)
		}
	}
}

func TestOldBrokersAreOnlyMentionedIfTheyMayMindAnIncompleteEntry(t *testing.T) {
	for _, c := range []struct {
		kind    indexfile.Kind
		release kafkaversion.Version
		says    string
	}{
		{indexfile.Offset, kafkaversion.Version{}, "older ones rebuild"},
		{indexfile.Offset, kafkaversion.Latest, "silently ignores"},
		{indexfile.Txn, kafkaversion.Version{}, "silently ignores"},
	} {
		f := finding.At(codes[c.kind].size, "file")
		s := &Loaded{Release: c.release}
		s.Explain(c.kind, []*finding.Finding{&f}, nil)
		requireText(t, []finding.Finding{f}, c.says)
	}
}
