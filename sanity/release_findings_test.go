package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOnlyUnexplainedZerosAfterAllBatchesAreZerosAtTheEnd(t *testing.T) {
	for _, c := range []struct {
		severity finding.Severity
		lost     int64
		want     bool
	}{
		{finding.Warning, 0, true},
		{finding.Info, 0, false},
		{finding.Warning, 1, false},
	} {
		f := finding.Finding{File: fullName("0.log"), Severity: c.severity}
		f.Detail.LostBatches = &c.lost
		if got := zerosAtEnd(&f, new(unitResult)); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestWithoutAReleaseNothingIsRefused(t *testing.T) {
	var none *release
	if none.is(kafkaversion.Since(0)) || none.refusesMarker(logdir.Stray) || none.kraftUnknown(nil, &batchcheck.Result{HasKRaftRecord: true}) != "" {
		t.Error("a nil release acts like a real one")
	}
	expect(t, "a newer partition.metadata", "p", noAlarm, withFile("partition.metadata", []byte("version: 1\ntopic_id: AQIDAAAAAAAAAAAAAAAAAA")))
}

func TestOnlySomeReleasesFailAtKRaftRecords(t *testing.T) {
	compressed := &recordbatch.Batch{Magic: 2, Attributes: recordbatch.Attributes(recordbatch.CodecZstd)}
	for name, want := range map[string]bool{"2.0": false, "3.5": true, "3.8": false} {
		why := newRelease(mustParse(t, name)).kraftUnknown(compressed, &batchcheck.Result{HasKRaftRecord: true})
		if (why != "") != want {
			t.Errorf("Kafka %s: %q", name, why)
		}
	}
}

func TestMetaPropertiesAreOnlyTooNewForTheirVersion(t *testing.T) {
	for _, c := range []struct {
		release, content string
		tooNew           bool
	}{
		{"2.7", "version=1\nnode.id=1\ncluster.id=c\n", true},
		{"2.7", "version=0\n", false},
		{"4.0", "version=1\nnode.id=1\n", false},
	} {
		p := newCheckOf(t, "p", withFile("../meta.properties", []byte(c.content)))
		d := dirCheck{dir: p.listing.LogDir(), report: p.report}
		newRelease(mustParse(t, c.release)).metaProperties(&d)
		if found := p.report.findings; len(found) != 1 || found[0].Internal.TooNew != c.tooNew {
			t.Errorf("Kafka %s with %q: %s; want TooNew to be %v", c.release, c.content, described(p), c.tooNew)
		}
	}
}

func TestAnOldReleaseChecksTheNewestIndexAfterACleanShutdown(t *testing.T) {
	wrongLast := withFile("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: -1, Position: 70}))
	const fatal = "does not start: the index fails"
	expect(t, "clean", "pp", fatal, wrongLast, readBy("0.8.2"), cleanShutdown)
	expect(t, "crashed", "pp", "!"+fatal, wrongLast, readBy("0.8.2"))
}

func TestAnOldReleaseFailsAtZerosInATimeIndex(t *testing.T) {
	expect(t, "a rolled segment", "pp|p", "timeindex-preallocated|fails the check of Kafka 2.2", extended("0.timeindex", make([]byte, 24)), readBy("2.2"), cleanShutdown)
}

func TestARefusedSuffixIsNoLeftover(t *testing.T) {
	expect(t, "a stray", "p", "file-name|!file-leftover", stray, readBy("3.5"))
}
