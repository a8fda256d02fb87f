package status

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

func TestAReasonClaimsNoMoreThanIsKnown(t *testing.T) {
	const missing = finding.RecordsMissing
	const hasLost = "has lost 5 records; restore them from a backup, or accept the loss"
	truncates := func(loss startup.Loss) *repair.Remedy {
		p := problemWith(finding.LogGarbage, lost)
		p.Replica.Prediction = &startup.Prediction{Lost: loss}
		return p
	}
	unreadBeside := func(other finding.Finding) *repair.Remedy {
		p := problemWith(finding.LogGarbage)
		p.Finding.Severity = finding.Error
		p.Finding.Internal.UnreadLog = "0.log"
		p.Replica.Findings = []*finding.Finding{p.Finding, &other}
		return p
	}
	awaits := func(d decision.Decision) *repair.Remedy { return problemWith(missing, allSeen, waitsFor(d)) }
	for name, c := range map[string]struct {
		problem *repair.Remedy
		ends    string
	}{
		"some truncated records are intact": {problem: truncates(startup.Loss{Records: 5, IntactRecords: 4}), ends: "at startup, 4 of them intact"},
		"all are intact":                    {problem: truncates(startup.Loss{Records: 5, IntactRecords: 5}), ends: "at startup"},
		"none is intact":                    {problem: truncates(startup.Loss{Records: 5}), ends: "at startup"},
		"the truncation is another loss":    {problem: truncates(startup.Loss{Records: 9, IntactRecords: 4}), ends: "at startup"},
		"a loss of the log dir":             {problem: problemWith(finding.LogGarbage, lost, ofLogDir), ends: "at startup"},
		"an unread log and an error":        {problem: unreadBeside(finding.Finding{Code: finding.IndexSize, Severity: finding.Error}), ends: "is damaged"},
		"an unread log and a warning":       {problem: unreadBeside(finding.Finding{Code: finding.IndexSize, Severity: finding.Warning}), ends: "0.log in orders-0"},
		"one offset of a compacted log":     {problem: problemWith(missing, compacted, held, counts(1)), ends: "lacks up to 1 record that broker 0 has"},
		"an unknown number of records":      {problem: problemWith(missing, held, endUnknown, uncounted), ends: "lacks records that broker 0 has"},
		"a directory that was empty":        {problem: problemWith(missing, held, absent, endUnknown, counts(0)), ends: "lacks 0 records that broker 0 has"},
		"a misnamed log":                    {problem: awaits(decision.Decision{MisnamedLog: "old.log"}), ends: "may be in old.log"},
		"a gap in remote storage":           {problem: awaits(decision.Decision{RemoteGap: true}), ends: "which no repair can change"},
		"a loss to accept":                  {problem: awaits(decision.Decision{Kind: decision.Lost}), ends: hasLost},
		"an accepted loss":                  {problem: problemWith(missing, allSeen, inPlan), ends: hasLost},
		"remote storage lacks them too":     {problem: problemWith(missing, allSeen, tiered), ends: hasLost},
		"truncated segments":                {problem: problemWith(finding.SegmentsTruncated), ends: "may be the last copy of 5 records"},
		"startup truncates only offsets":    {problem: problemWith(finding.LogGarbage, lost, cutAtStartup, counts(0)), ends: "run it again"},
		"it truncates records too":          {problem: problemWith(finding.LogGarbage, lost, cutAtStartup), ends: "would lose 5 records at startup"},
		"no record and no truncation":       {problem: problemWith(finding.LogGarbage, lost, counts(0)), ends: "would lose 0 records at startup"},
		"two offsets of a compacted log":    {problem: problemWith(missing, compacted, held, counts(2)), ends: "lacks up to 2 records that broker 0 has"},
	} {
		if got, _ := reasonOf(c.problem); !strings.HasSuffix(got, c.ends) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAHarmlessFaultOfTheLogDirIsNoObjection(t *testing.T) {
	for _, code := range []finding.Code{finding.MetaPropertiesMalformed, finding.JournalReadOffset, finding.LogDirUnformatted} {
		p := problemWith(code, ofLogDir)
		p.Harmless = true
		if got := objectionsOf(p); got != nil {
			t.Errorf("%s: %+v", code, got[0])
		}
	}
}

func TestAForecastAssumesThatABrokerStartsOnTheFiles(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{Forecast: true})
	a.report.Dirs[0].OutsideLogDir = true
	a.report.Dirs[0].HasCopies = true
	if a.isAboutCopies() || !a.report.showOwnLogDir().enough {
		t.Error("copies get no forecast")
	}
	a.report.BrokerRunning = true
	a.report.Dirs = nil // none is stopped
	if got := a.report.objections(nil); got != nil {
		t.Errorf("a running broker: %s", got[0].Reason)
	}
}

func TestACountIsALowerBoundIfMoreOffsetsAreTruncated(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*repair.Remedy)
		want   bool
	}{
		"six offsets for five records": {func(*repair.Remedy) {}, true},
		"as many as records":           {func(p *repair.Remedy) { p.LastOffset = 4 }, false},
		"startup keeps them":           {func(p *repair.Remedy) { p.TruncatedAtStartup = false }, false},
		"no bytes are damaged":         {func(p *repair.Remedy) { p.Code = finding.RecordsMissing }, false},
		"no record is counted":         {func(p *repair.Remedy) { p.Records = 0 }, false},
		"the offsets are unknown":      {func(p *repair.Remedy) { p.FirstOffset = -1 }, false},
	} {
		truncated := func(p *repair.Remedy) {
			p.TruncatedAtStartup = true
			p.LastOffset = 5
		}
		if repair.NoRemedy(&problemWith(finding.BatchCRCMismatch, truncated, c.change).Problem).Bounds.MayBeMore != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestSeveralDeletionsShareAReason(t *testing.T) {
	deleted := func(partition string, changes ...func(*repair.Remedy)) *repair.Remedy {
		p := problemWith(finding.PartitionDelete, changes...)
		p.Partition = partition
		return p
	}
	for want, problems := range map[string]remedies{
		aboutDeleted("the deleted partition a-0"): {deleted("a-0"), deleted("b-0", stops), problemWith(finding.LogGarbage)},
		aboutDeleted("2 deleted partitions"):      {deleted("a-0"), deleted("b-0")},
	} {
		if got := (&Report{Problems: problems}).objections(nil)[0].Reason; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnArchiveOfARunningBrokerMayLackRecords(t *testing.T) {
	for place, want := range map[situation.Place]bool{
		situation.PackedRunning: true,
		situation.Crashed:       false,
	} {
		r := new(Report)
		r.Dirs = []*facts.LogDir{{Place: place}}
		got := r.objections(nil)
		objects := len(got) == 1 && got[0].Precondition == finding.NeedsCompleteLogs && !got[0].Refutes
		if objects != want {
			t.Errorf("%v: got %+v", place, got)
		}
	}
}

func TestStartingAnywayHasTheWorstOutcomeOfAllObjections(t *testing.T) {
	about := func(code finding.Code, changes ...func(*repair.Remedy)) *objection {
		return &objection{problem: problemWith(code, changes...)}
	}
	index := about(finding.IndexSize)
	uncompared := leavesOpen(finding.NeedsNoShortLeader, "")
	for name, c := range map[string]struct {
		objections []*objection
		want       Outcome
	}{
		"an index":               {[]*objection{index}, ProblemsRemain},
		"a lagging replica":      {[]*objection{index, about(finding.ReplicaBehind)}, ShortLeader},
		"no comparison":          {[]*objection{index, uncompared}, ShortLeader},
		"a damaged log":          {[]*objection{uncompared, about(finding.LogGarbage)}, RecordsAtRisk},
		"a disk may be missing":  {[]*objection{index, leavesOpen(finding.NeedsAllPartitions, "")}, UnknownOutcome},
		"a deleted partition":    {[]*objection{index, about(finding.PartitionDelete)}, UnknownOutcome},
		"a file of the log dir":  {[]*objection{about(finding.LogGarbage, ofLogDir)}, UnknownOutcome},
		"a file of another user": {[]*objection{about(finding.OwnerMismatch)}, UnknownOutcome},
	} {
		r := &Report{Start: facts.Later, allObjections: c.objections}
		if got := r.outcomeOfStartingAnyway(); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
