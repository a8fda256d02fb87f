package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The first leader epoch confirms that the records were deleted, so no restored backup is at stake.
func TestAConfirmedLogStartAfterTheEnd(t *testing.T) {
	const says, onPurpose = "the log start of", "all deleted on purpose"
	confirmed := epochsFrom(3)
	expect(t, "confirmed", "pp", says+"|"+onPurpose, logStartAt(3), confirmed)
	expect(t, "an empty log", "", says+"|"+onPurpose, logStartAt(3), confirmed)
	expect(t, "damage may hide the end", "pp", "!"+says, corrupted(1), logStartAt(3), confirmed)
	expect(t, "not confirmed", "pp", says+"|!"+onPurpose, logStartAt(3))
	expect(t, "there is no log", "pp", "!"+says, logStartAt(3), lacking(".log"))
}

// zeroed replaces a batch by zeros of the same size.
func zeroed(offset int64) step {
	return func(s *scene) {
		size := len(s.batches[offset].(batchtest.Batch).Encode())
		exchanged(offset, make(batchtest.Raw, size))(s)
	}
}

func TestWhichSegmentRefusesWrites(t *testing.T) {
	for _, c := range []struct {
		name    string
		drawing string
		steps   []step
		want    bool
	}{
		{"it begins with zeros", "ppp", []step{zeroed(0), cleanShutdown}, true},
		{"the length is intact", "ppp", []step{corrupted(0), cleanShutdown}, false},
		{"it was rolled", "ppp|p", []step{zeroed(0), cleanShutdown}, false},
		{"it is recovered after a crash", "ppp", []step{zeroed(0)}, false},
		{"it is recovered for its .index", "ppp", []step{zeroed(0), cleanShutdown, lacking(".index")}, false},
		{"the metadata log is always recovered", "ppp", []step{zeroed(0), cleanShutdown, metadataLog}, false},
		{"a stray", "ppp", []step{zeroed(0), cleanShutdown, stray}, false},
		{"a remote segment", "ppp", []step{zeroed(0), uploaded}, false},
	} {
		p := newCheckOf(t, c.drawing, c.steps...)
		if got := p.refusesWrites(&p.listing.Segments[0]); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRefusedWritesAreReported(t *testing.T) {
	const refusal = "rejects all new records"
	expect(t, "by a full check", "pppp", refusal, zeroed(0), cleanShutdown)
	expect(t, "by a quick one, below the log start", "pppp", refusal, zeroed(0), cleanShutdown, logStartAt(2), quickly)
	expect(t, "not after a crash", "pppp", "!"+refusal, zeroed(0))
}

func TestWhichFindingNamesRefusedWrites(t *testing.T) {
	p := newCheckOf(t, "p|ppp", zeroed(1), cleanShutdown)
	older, newest := p.listing.Segments[0].Log.Path, p.listing.Segments[1].Log.Path
	stopsStartup := finding.Detail{Harms: []finding.Harm{finding.StartupFails}}
	for _, c := range []struct {
		name    string
		finding finding.Finding
		want    bool
	}{
		{"the first bytes", finding.Finding{Code: finding.LogGarbage, File: newest}, true},
		{"later bytes", finding.Finding{Code: finding.LogGarbage, File: newest, Position: 140}, false},
		{"an older log", finding.Finding{Code: finding.LogGarbage, File: older}, false},
		{"missing offsets", finding.Finding{Code: finding.OffsetGap, File: newest}, false},
		{"nothing but zeros", finding.Finding{Code: finding.LogZeroTail, File: newest}, false},
		{"the broker doesn't start", finding.Finding{Code: finding.LogGarbage, File: newest, Detail: stopsStartup}, false},
	} {
		p.report.findings = []*finding.Finding{&c.finding}
		p.noteRefusedWrites()
		if got := c.finding.Does(finding.WritesRefused); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
