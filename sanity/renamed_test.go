package sanity

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The tests in this file use a compacted log whose cleaner has reached its newest segment. All of its records have the
// same key, unless a step says otherwise. internal/outage/repair has the tests that carry out the advice.

const (
	twoPerSegment = "pp|pp|pp|p"
	notRenamed    = "!segment-renamed"
	onlySuspected = "the records of a gap may be in|!latest record"
)

// withOwnKeys gives each of these records a key that no other has. It must precede the other steps.
func withOwnKeys(offsets ...int64) step {
	return func(s *scene) {
		for _, offset := range offsets {
			written(offset, func(b *batchtest.Batch) { b.Records[0].Key = []byte{byte(offset)} })(s)
		}
	}
}

func allCleaned(s *scene) {
	compactedTopic(s)
	cleanedTo(s.bases[len(s.bases)-1])(s)
}

// setAside renames a segment's log, and removes its indexes as startup does.
func setAside(base int64, extension string) step {
	return func(s *scene) {
		log := s.files[batchtest.FileName(base, ".log")]
		withoutSegment(base)(s)
		s.files[batchtest.FileName(base, extension)] = log
	}
}

func overwritten(name string) step { return withFile(name, []byte("garbage!garbage!garbage!")) }

func TestWhatTheFindingSaysAboutRenamedSegments(t *testing.T) {
	second, third := setAside(2, ".log.1"), setAside(4, ".log.1")
	expect(t, "one file", twoPerSegment, "warning segment-renamed 2.log.1 [2-3]|the latest record of 1 key is only in|!more file|!.deleted",
		withOwnKeys(3), allCleaned, second)
	expect(t, "two files", twoPerSegment, "segment-renamed 2.log.1 [2-5]|the latest record of 3 keys|and 1 more file",
		withOwnKeys(3, 4, 5), allCleaned, second, third)
	expect(t, "one of two is an old copy", twoPerSegment, "segment-renamed 2.log.1 [2-3]|!more file",
		withOwnKeys(3), allCleaned, second, third)
	expect(t, "the first of two is damaged", twoPerSegment, onlySuspected, withOwnKeys(3, 4), allCleaned, second, third, overwritten("2.log.1"))
	expect(t, "the second of two is damaged", twoPerSegment, onlySuspected, withOwnKeys(3, 4), allCleaned, second, third, overwritten("4.log.1"))
}

func TestTheEvidenceHasACountForEachRenamedSegmentThatWasRead(t *testing.T) {
	s := newScene(t, twoPerSegment, withOwnKeys(2, 3), allCleaned, setAside(2, ".log.1"), setAside(4, ".log.1"), overwritten("4.log.1"))
	var got []string
	_, err := In(s.open()).Check(t.Context(), s.options, func(f *Finding) error {
		if f.Code == SegmentRenamed {
			for _, claim := range f.Detail.Evidence {
				got = append(got, claim.Says)
			}
		}
		return nil
	})
	want := []string{"it has the latest record of 2 keys", "it is named after a segment at offset 4"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestOnlyTheReplicasOwnCleanerMakesAFileAnOldCopy(t *testing.T) {
	second := setAside(2, ".log.1")
	expect(t, "it has passed the gap", twoPerSegment, noAlarm, allCleaned, second)
	expect(t, "it hasn't reached the gap", twoPerSegment, onlySuspected, compactedTopic, cleanedTo(2), second)
	expect(t, "the topic isn't known to be compacted", "pp|pp|.p|p", onlySuspected, second)
}

// The keys of a damaged file are unknown, so only its name decides.
func TestOnlyAFileThatFitsIntoAGapCanBeARenamedSegment(t *testing.T) {
	expect(t, "in a gap", "pp|pp|p", "segment-renamed 2.log.1", allCleaned, withoutSegment(2), overwritten("2.log.1"))
	expect(t, "a segment has its first offset", "pp|pp|p", notRenamed, allCleaned, overwritten("3.log.1"))
	expect(t, "after the newest segment", "pp|pp|p", notRenamed, allCleaned, overwritten("8.log.1"))
	expect(t, "a log without batches has its name", "pp|pp|p", notRenamed,
		allCleaned, truncatedByRecovery(2), withFile("2.log", make([]byte, 100)), overwritten("2.log.1"))
}

func TestWhereRenamedSegmentsAreNotLookedFor(t *testing.T) {
	lacksSegment := []step{withOwnKeys(3), allCleaned, setAside(2, ".log.1")}
	for name, change := range map[string]step{
		"beside a running broker": running,
		"in a stray partition":    stray,
		"in the metadata log":     inDir(evidence.MetadataDir),
	} {
		expect(t, name, twoPerSegment, notRenamed, slices.Concat(lacksSegment, []step{change})...)
	}
	expect(t, "in a remote folder", twoPerSegment, notRenamed,
		compactedTopic, withoutSegment(2), lacking("snapshot"), uploaded, overwritten("2.log.1"))
}

func TestAGapThatWasGivenUpHasNoRenamedSegment(t *testing.T) {
	placeholder := exchanged(4, batchtest.Raw(evidence.Placeholder("small-0", 4, 0, -1)))
	expect(t, "a follower has rolled at the placeholder", twoPerSegment, notRenamed, withOwnKeys(3), placeholder, allCleaned, setAside(2, ".log.1"))
}

func TestADeletedLogInAGapOnlyCountsForItsRecords(t *testing.T) {
	deleted := setAside(2, ".log.deleted")
	expect(t, "it has a latest record", twoPerSegment, "segment-renamed 2.log.deleted|the next startup removes every .deleted file",
		withOwnKeys(3), allCleaned, deleted)
	expect(t, "all its keys have later records", twoPerSegment, notRenamed, allCleaned, deleted)
	expect(t, "it can't be read", twoPerSegment, notRenamed, allCleaned, deleted, overwritten("2.log.deleted"))
	expect(t, "the topic is no longer compacted", "p.p|pp|p", "segment-renamed 3.log.deleted",
		withOwnKeys(3), allCleaned, plainTopic, lacking("snapshot"), setAside(3, ".log.deleted"))
}
