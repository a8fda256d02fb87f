package survey

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

func TestCensusOfAnUnusedDisk(t *testing.T) {
	for name, c := range map[string]struct {
		unusedDisk
		want facts.Census
	}{
		"no source": {unusedDisk{}, facts.Uncounted},
		"a metadata.log.dir beside used log dirs":  {unusedDisk{onlyMetadata: true, usedSibling: true}, facts.ByCheckpoints},
		"checkpoints list only their own disk":     {unusedDisk{usedSibling: true}, facts.Uncounted},
		"the partitions are on other disks":        {unusedDisk{partitionsElsewhere: true}, facts.ByMetadata},
		"the metadata has them":                    {unusedDisk{metadataSuffices: true}, facts.ByMetadata},
		"a controller beside a running majority":   {unusedDisk{onlyMetadata: true, quorumSuffices: true}, facts.ByQuorum},
		"a controller alone":                       {unusedDisk{onlyMetadata: true}, facts.Uncounted},
		"the quorum says nothing about partitions": {unusedDisk{quorumSuffices: true}, facts.Uncounted},
		"the metadata hides no current output":     {unusedDisk{isNew: true, metadataSuffices: true, leadersSuffice: true}, facts.ByLeaders},
		"a used metadata.log.dir replaces nothing": {unusedDisk{onlyMetadata: true, usedSibling: true, leadersSuffice: true}, facts.ByCheckpoints},
		"the running cluster lists them":           {unusedDisk{leadersSuffice: true}, facts.ByLeaders},
	} {
		if got := c.census(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestOnlyACompleteAndCurrentOutputShowsThePartitionsOfABroker(t *testing.T) {
	for _, c := range []row[leadersOutput, string]{
		{"complete and current", nil, ""},
		{"not given", func(o *leadersOutput) { o.given = false }, "the only in-sync replica"},
		{"filtered", func(o *leadersOutput) { o.incomplete = []string{"orders"} }, "orders"},
		{"cut within a line", func(o *leadersOutput) { o.cut = true }, "is cut short"},
		{"saved too early", func(o *leadersOutput) { o.stillInSync = true }, "in sync"},
		{"about other brokers", func(o *leadersOutput) { o.listsBroker = false }, "no partition"},
		{"cut between two topics", func(o *leadersOutput) { o.undescribed = &logdir.PartitionDir{Topic: "users"} }, "users-0"},
	} {
		output := leadersOutput{node: 1, given: true, listsBroker: true}
		if c.change != nil {
			c.change(&output)
		}
		if got := output.shortcoming(); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}

// censusOf names the source for the partitions of the first log dir, and what remains against a startup.
func censusOf(c *Cluster) string {
	sources := map[facts.Census]string{
		facts.Uncounted: "unknown", facts.ByCheckpoints: "checkpoints", facts.ByMetadata: "metadata",
		facts.ByLeaders: "leaders", facts.ByQuorum: "quorum", facts.OnlyChosen: "chosen",
	}
	against := flags{"open": len(c.Report.Objections) > 0}
	for _, f := range c.Report.Unverified {
		against[string(f.Code)+"?"] = true
	}
	for _, p := range c.Report.Problems {
		against[string(p.Code)] = true
	}
	return strings.TrimSpace(sources[c.Report.Dirs[0].Census] + " " + against.String())
}

func TestCensusOfAUsedDisk(t *testing.T) {
	checkExamples(t, censusOf, []example{
		{"it has what waits for it", "a", after(leaders(-1, 0)), "checkpoints"},
		{"it lacks what waits for it", "a", after(describe("u", otherID, -1, 0)), "checkpoints open"},
		{"that waits for another broker", "a", after(describe("u", otherID, -1, 1)), "checkpoints"},
		{"that has a leader", "a", after(describe("u", otherID, 1, 0, 1)), "checkpoints"},
		{"only a partition was named", "a", after(describe("u", otherID, -1, 0), only("0/t-0")), "chosen"},
		{"another disk wasn't given", "a", after(onOtherDisk), "checkpoints open"},
		{"--config has no other disk", "a", after(onOtherDisk, configure(asBroker)), "checkpoints log-dir-missing"},
		{
			"a new disk may replace it", "a",
			after(onOtherDisk, copyDir("0", "new"), remove("new/[^m]*"), format("new", 0, 2), only("0", "new")),
			"checkpoints log-dir-missing?",
		},
	})
}

func TestCensusOfANewDiskByLeaders(t *testing.T) {
	const unknown = "unknown log-dir-missing?"
	replaced := replaceDisk(0)
	empty := together(remove("0/*"), configure("broker.id=0 zookeeper.connect=h:1"))
	checkExamples(t, censusOf, []example{
		{"no file", "a", after(replaced), unknown},
		{"others lead", "a", after(replaced, leaders(1, 1)), "leaders"},
		{"an empty directory", "a", after(empty, leaders(1, 1)), "leaders"},
		{"a formatted disk", "a", after(kraft(0, 0), replaced, configure(asBoth), leaders(1, 1)), "leaders"},
		{"a partition waits", "a", after(replaced, leaders(-1, 0)), "leaders records-missing"},
		{"the broker is still in sync", "a", after(replaced, leaders(1, 0, 1)), unknown},
		{"the summary is missing", "a", after(replaced, leaders(1, 1), noSummary), unknown},
		{"the broker has no partition", "a", after(replaced, leaders(1, 1), assigned(1, 2)), unknown},
		{"a restored partition isn't in the file", "a", after(remove("0/*-checkpoint"), describe("u", otherID, 1, 1)), unknown},
	})
}

func TestCensusOfANewDiskByMetadata(t *testing.T) {
	source := func(c *Cluster) string { return strings.Fields(censusOf(c))[0] }
	replaced := replaceDisk(0)
	checkExamples(t, source, []example{
		{"all replicas were given", "a /", after(kraft(1, 0, 1), replaced), "metadata"},
		{"an unseen replica may have records", "a / a", after(kraft(1, 0, 1), replaced, only("0", "1")), "unknown"},
		{"the loss is already a problem", "a a a", after(kraft(1, 0, 1), replaced, only("0", "1")), "metadata"},
		{"the controller rules out its election", "a / a", after(kraft(1, 1), voters(1), replaced, only("0", "1")), "metadata"},
		{"the broker has no partition", "a a", after(kraft(1, 1), record(reassignment(1)), replaced), "metadata"},
		{"its partitions were restored", "a a", after(kraft(0, 0), remove("0/*-checkpoint"), only("0")), "metadata"},
		{"its partitions are on another disk", "a", after(onOtherDisk, remove("0/*-checkpoint")), "metadata"},
		{"its old disk isn't known to be lost", "a a", after(kraft(1, 1), register(0, 0), replaced, format("0", 0, 1)), "unknown"},
	})
}

func TestCensusOfAMetadataDisk(t *testing.T) {
	newController := together(kraft(0, 0), replaceDisk(0), configure(asController))
	ownDisk := together(kraft(0, 0), register(0, 0), format("meta", 0, 1), copyDir("0"+metadataDir, "meta"+metadataDir), remove("0"+metadataDir), only("meta", "0"))
	checkExamples(t, censusOf, []example{
		{"a new controller", "a", after(newController), "unknown log-dir-missing?"},
		{"a majority runs without it", "a", after(newController, quorumRuns), "quorum"},
		{"a metadata.log.dir", "a", after(ownDisk), "checkpoints"},
		{"the same with --config", "a", after(ownDisk, configure(asBroker+"metadata.log.dir=~/meta")), "checkpoints"},
		{"the same without the log dir", "a", after(ownDisk, only("meta")), "metadata open"},
	})
}

func TestWhatCountsAsANewDisk(t *testing.T) {
	isNew := func(p *Partition, r *Replica) bool { return p.cluster.isNewDisk(r.LogDir) }
	restored := remove("0/*-checkpoint")
	checkVariants(t, newSite(t, "a", restored).partition, isNew, []variant{
		{"no checkpoints", unchanged, true},
		{"a broker has just started on it", brokerRuns, false},
	})
	checkVariants(t, newSite(t, "a", restored, remove("0/meta.properties"), write("0/"+cleanerOffsets, "")).partition, isNew, []variant{{"an unknown broker", unchanged, false}})
	checkVariants(t, newSite(t, "a", restored, only("0/t-0")).partition, isNew, []variant{{"only a partition was named", unchanged, false}})
}

func TestWhichPartitionsANewDiskGets(t *testing.T) {
	metadataDisk := together(kraft(0, 0), replaceDisk(0), configure(asController))
	checkExamples(t, groups, []example{
		{"an offline partition", "a", after(replaceDisk(0), leaders(-1, 0)), "t:0?"},
		{"one that it will simply fetch", "a", after(replaceDisk(0), leaders(1, 1)), ""},
		{"one that was restored", "a", after(remove("0/*-checkpoint"), leaders(-1, 0)), "t:0"},
		{"an unfinished move doesn't replace it", "a", after(copyDir("0/t-0", marked("0", "future")), remove("0/t-0"), remove("0/*-checkpoint"), leaders(-1, 0)), "t:00?"},
		{"a controller gets none", "a", after(metadataDisk, leaders(-1, 0)), ""},
	})
}

func TestAnUnseenPartitionIsOneObjectionForItsBroker(t *testing.T) {
	secondDisk := together(copyDir("0", "second"), remove("second/t-0"), write("second/"+watermarks, "0\n0\n"), remove("second/"+recoveryPoints))
	c := newSite(t, "a", secondDisk, only("0", "second"), describe("u", otherID, -1, 0)).survey()
	if len(c.Report.Objections) != 1 || c.Report.DescribedTopics != 1 {
		t.Errorf("%+v by %d topics", c.Report.Objections, c.Report.DescribedTopics)
	}
}

func TestAcceptingANewDiskWithdrawsOnlyItsOwnFindings(t *testing.T) {
	s := newSite(t, "a a", kraft(0, 0))
	for name, row := range map[string]struct {
		code                    finding.Code
		file                    string
		isNew                   bool
		byLeaders, aboutItsVote bool
	}{
		"it is empty":                  {code: finding.LogDirMissing, file: "0", byLeaders: true},
		"another disk is empty":        {code: finding.LogDirMissing, file: "1", isNew: true},
		"it has the wrong owner":       {code: finding.OwnerMismatch, file: "0"},
		"so has a file in it":          {code: finding.OwnerMismatch, file: "0/meta.properties", isNew: true},
		"it never had a metadata log":  {code: finding.MetadataLogMissing, file: "0" + metadataDir, isNew: true, byLeaders: true},
		"it has lost its metadata log": {code: finding.MetadataLogMissing, file: "0" + metadataDir},
		"another node has":             {code: finding.MetadataLogMissing, file: "1" + metadataDir, isNew: true},
		"its directory id is unknown":  {code: finding.QuorumMismatch, file: "0/meta.properties", aboutItsVote: true},
		"another node's is":            {code: finding.QuorumMismatch, file: "1/meta.properties"},
	} {
		c := s.survey()
		d, f := c.Report.Dirs[0], finding.At(row.code, s.at(row.file))
		d.New = row.isNew
		c.Report.Unverified = []finding.Finding{f}
		c.Report.Problems = []*facts.Problem{{Code: finding.LogDirMissing, LogDir: c.Report.Dirs[1]}}
		c.acceptReplacement(d)
		withdrawn := len(c.Report.Unverified) == 0
		if withdrawn != row.byLeaders || LacksVote(d, f) != row.aboutItsVote || len(c.Report.Problems) != 1 {
			t.Errorf("%s: withdrawn: %v, about its vote: %v, problems: %v", name, withdrawn, LacksVote(d, f), c.Report.Problems)
		}
	}
}
