package survey

import (
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestProblemsOfAShortReplicaWithZooKeeper(t *testing.T) {
	checkExamples(t, problems, []example{
		{"equal replicas", "ab ab", nil, ""},
		{"it may be elected", "a ab", nil, "0:replica-behind"},
		{"both have shut down cleanly", "a ab", after(clean(0), clean(1)), ""},
		{"only the short one has", "a ab", after(clean(0)), "0:replica-behind"},
		{"only the long one has", "a ab", after(clean(1)), "0:replica-behind"},
		{"a digest doesn't show its shutdown", "a ab", after(clean(0), digested("1")), "0:replica-behind"},
		{"unclean elections", "a ab", after(clean(0), clean(1), leaders(-1, 1), uncleanOn), "0:replica-behind"},
		{"it is out of sync", "a ab", after(leaders(-1, 1)), ""},
		{"it is in sync", "a ab", after(leaders(-1, 0)), "0:replica-incomplete"},
	})
}

func TestProblemsOfAShortReplicaWithKRaft(t *testing.T) {
	uncommitted := checkpoint(1, watermarks, 1)
	checkExamples(t, problems, []example{
		{"it is in sync", "a ab", after(kraft(1, 0, 1)), "0:replica-incomplete"},
		{"it is out of sync", "a ab", after(kraft(1, 1)), ""},
		{"it is out of sync, and a broker wasn't given", "a ab ab", after(kraft(1, 1), only("0", "1")), ""},
		{"only its own metadata says so", "a ab", after(kraft(1, 1), remove("1"+metadataDir)), "0:replica-behind"},
		{"unclean elections", "a ab", after(kraft(1, 1), uncleanTopic), "0:replica-behind"},
		{"a follower lacks uncommitted records", "a ab", after(kraft(1, 0, 1), uncommitted), ""},
		{"the leader lacks what it has written", "a ab", after(kraft(0, 0, 1), uncommitted), "0:replica-incomplete"},
	})
}

func TestProblemsThatABackupShows(t *testing.T) {
	backup := together(only("0"), from("1"))
	checkExamples(t, problems, []example{
		{"a crashed leader ends too early", "a ab", after(backup, leaders(-1, 0)), "0:replica-incomplete"},
		{"a follower fetches the rest", "a ab", after(backup, leaders(1, 1)), ""},
		{"a deleted segment", "a|b|c abc", after(backup, deleteSegment(0, 1)), "0:replica-incomplete"},
		{"a loss that was accepted", "ab abcd", after(backup, placeholder(0, 3)), "0:replica-incomplete"},
		{"damage is reported as such", "abc abc", after(damage(0, 1), clean(0), backup), "0:batch-crc-mismatch"},
	})
}

func TestAnUnreadLogOfABackupIsOnlyAProblemWithoutADirectory(t *testing.T) {
	renamed := eachMatch(logAt(1, 1), func(path string) error { return os.Rename(path, path+".1") })
	backup := together(kraft(0, 0), only("0"), from("1/t-0"), renamed)
	checkExamples(t, problems, []example{
		{"the replica is intact", "a a|b", after(backup), ""},
		{"its directory is missing", "a a|b", after(backup, remove("0/t-0"), remove("0/*-checkpoint")), "0:records-missing"},
	})
}

func TestProblemsOfDivergedReplicas(t *testing.T) {
	ledWithoutRecords := write("1"+epochsFile, "0\n2\n0 0\n1 1\n")
	unclean := together(leaders(-1, 1), uncleanOn)
	checkExamples(t, problems, []example{
		{"different records in one epoch", "abc axc", nil, "0:replica-diverged"},
		{"a former leader", "ab a/x", after(leaders(-1, 1)), ""},
		{"a former leader that is in sync", "ab a/x", after(leaders(-1, 0)), "0:replica-diverged"},
		{"a later leader lacks committed records", "ab a", after(ledWithoutRecords), "0:replica-diverged"},
		{"unclean elections allow that", "ab a", after(ledWithoutRecords, unclean), ""},
	})
}

func TestProblemsOfANewDisk(t *testing.T) {
	checkExamples(t, problems, []example{
		{"a partition waits for it", "a", after(replaceDisk(0), leaders(-1, 0)), "0:records-missing"},
		{"it waits for another broker", "a", after(replaceDisk(0), leaders(-1, 1)), ""},
		{"another broker leads", "a", after(replaceDisk(0), leaders(1, 1)), ""},
		{"it can be elected uncleanly", "a", after(replaceDisk(0), leaders(1, 1), uncleanOn), "0:replica-incomplete"},
		{"it had the only replica", "a", after(replaceDisk(0), leaders(-1, 0), assigned(0)), "0:records-missing"},
	})
}

func TestWhenAnEmptyReplicaMayLead(t *testing.T) {
	s := newSite(t, "a", replaceDisk(0), leaders(1, 1), uncleanOn)
	checkVariants(t, s.partition, (*Partition).MayLeadEmpty, []variant{
		{"broker 0 is a leader too", func(p *Partition, _ *Replica) { p.RunningLeader = 0 }, true},
		{"no other broker runs", func(p *Partition, _ *Replica) { p.RunningLeader = -1 }, false},
		{"others may run", func(p *Partition, _ *Replica) { p.RunningLeader, p.LeadersFileOutdated = -1, true }, true},
		{"there are no others", func(p *Partition, _ *Replica) {
			p.Leadership = Leadership{RunningLeader: -1, LeadersFileOutdated: true, Assigned: nodes(0)}
		}, false},
		{"it can't be elected", func(_ *Partition, r *Replica) { r.Role = verdict.Follower }, false},
		{"it has a directory", func(_ *Partition, r *Replica) { r.CheckResult.Partition = r.Listing }, false},
		{"its checkpoints show the loss", func(_ *Partition, r *Replica) { r.Missing = offsets.Between(0, 1) }, false},
		{"it is in a digest", func(_ *Partition, r *Replica) { r.LogDir = nil }, false},
	})
}

func TestWhenTheElectionOfAReplicaIsARisk(t *testing.T) {
	s := newSite(t, "a ab ab", kraft(1, 1), only("0", "1"))
	checkVariants(t, s.partition, (*Partition).Risks, []variant{
		{"the metadata has it out of sync", unchanged, false},
		{"the metadata has it in sync", func(p *Partition, _ *Replica) { p.Eligible = nodes(0, 1) }, true},
		{"the metadata has nobody in sync", func(p *Partition, _ *Replica) { p.Eligible = nil }, true},
		{"--leaders has made it a candidate", func(p *Partition, _ *Replica) { p.InCurrentLeadersFile = true }, true},
		{"it needs a repair anyway", func(p *Partition, r *Replica) { p.InCurrentLeadersFile, r.Missing = true, offsets.Between(0, 1) }, false},
	})
}

func TestOnlyAProvedLossIsAnError(t *testing.T) {
	r := newSite(t, "a").partition().OnBroker(0)
	r.keyComparison.Unproved = offsets.Between(0, 2)
	for end, want := range map[int64]finding.Severity{2: finding.Warning, 3: finding.Error} {
		if got := r.incomplete(offsets.Between(0, end)); got.Severity != want || got.Records != end {
			t.Errorf("%d offsets: %+v", end, got)
		}
	}
}

func TestAcceptedLossesAreReported(t *testing.T) {
	givenUp := func(c *Cluster) string { return digits(offsets.Spans{c.Report.GivenUp[0].Span}) }
	checkExamples(t, givenUp, []example{
		{"after some records", "ab", after(placeholder(0, 4)), "234"},
		{"in the first segment", "ab|c", after(deleteSegment(0, 0), write(logAt(0, 2), string(evidence.Placeholder("t-0", 3, 0, -1)))), "23"},
	})
}

func TestDamageKeepsAnUncleanTruncationDisputed(t *testing.T) {
	s := newSite(t, "ab a", write("1"+epochsFile, "0\n2\n0 0\n1 1\n"), leaders(-1, 1), uncleanOn)
	checkVariants(t, s.partition, (*Partition).Disputed, []variant{
		{"the leader is intact", unchanged, false},
		{"its end is damaged", func(p *Partition, _ *Replica) { p.OnBroker(1).TailDamaged = true }, true},
		{"it has lost records", func(p *Partition, _ *Replica) { p.OnBroker(1).Missing = offsets.Between(0, 1) }, true},
		{"nothing is left to truncate", func(p *Partition, r *Replica) { p.OnBroker(1).TailDamaged, r.Segments = true, nil }, false},
	})
}

func TestMinorDamageDoesNotHideALoss(t *testing.T) {
	reported := func(c *Cluster) string {
		p := drawnPartition(c)
		return string(p.OnBroker(0).CheckResult.Problem().Code)
	}
	checkExamples(t, reported, []example{
		{"an interrupted write", "a ab", after(leaders(-1, 0), appendTo(logAt(0, 0), string(batchtest.OneRecord(1)[:65]))), "replica-incomplete"},
		{"a damaged index", "a|b abc", after(leaders(-1, 0), clean(0), write("0/t-0/"+batchtest.FileName(0, ".index"), "garbage!")), "replica-incomplete"},
		{"a lost segment beside a digest", "1.|3|4 12|3|4", after(kraft(0, 0, 1), compactedTopic, checkpoint(0, cleanerOffsets, 3), digested("1")), "replica-incomplete"},
	})
}
