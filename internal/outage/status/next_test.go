package status

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// newAdviser returns the adviser of an intact broker that may not start. The tests add problems and decisions.
func newAdviser(t *testing.T, s *store.Store) adviser {
	t.Helper()
	plan, err := repair.Preview(t.Context(), s, repair.Options{}, facts.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return adviser{plan, &Report{Start: facts.Later, mainObjection: leavesOpen(finding.NeedsCompleteLogs, "unknown")}, s}
}

// adviserOn is like newAdviser, but its report also has the facts about a scene.
func adviserOn(s *scenes.Scene, o facts.Options) adviser {
	opened := s.Open()
	plan, err := repair.Preview(s.Context(), opened, repair.Options{}, o)
	s.Must(err)
	report := &Report{Report: *plan.Facts(), Start: facts.Later, mainObjection: leavesOpen(finding.NeedsCompleteLogs, "unknown")}
	return adviser{Plan: plan, report: report, store: opened}
}

func addsInstruction(step advice.Step, part string) bool {
	return slices.ContainsFunc(step.More, func(s advice.Step) bool { return strings.Contains(s.Instruction, part) })
}

// checkStep compares a step with a part of its reason or commands. "" stands for no step.
func checkStep(t *testing.T, name string, step advice.Step, want string) {
	t.Helper()
	got := step.Why + " | " + step.Instruction + " | " + step.Line()
	for _, more := range step.More {
		got += " | " + more.Line()
	}
	if step.IsZero() != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

func run(command string) advice.Step { return advice.Do("do this", advice.Run(command)) }

func withStep(step advice.Step) func(*repair.Remedy) {
	return func(p *repair.Remedy) { p.Step = step }
}

func inPlan(p *repair.Remedy)        { p.Planned = true }
func leftToStartup(p *repair.Remedy) { p.Action = advice.ToStart }
func rebuilt(p *repair.Remedy)       { p.Action = advice.ToRebuildIndex }

func TestWhichProblemComesFirst(t *testing.T) {
	type problems = []*repair.Remedy
	c := drawn.New(t, "a")
	a := newAdviser(t, c.Open())
	index := problemWith(finding.IndexMissing, rebuilt, func(p *repair.Remedy) { p.Indexes = []string{c.Replica(0)} })
	snapshot := problemWith(finding.SnapshotMissing, rebuilt)
	damage := problemWith(finding.LogGarbage, inPlan)
	decision := problemWith(finding.RecordsMissing, withStep(run("decide")))
	noCommand := problemWith(finding.RecordsMissing, withStep(advice.Do("think")))
	wrongDisk := problemWith(finding.NodeIDMismatch, ofLogDir, withStep(run("mount")))
	metadata := metadataProblem(run("rebuild-metadata"))
	for name, c := range map[string]struct {
		problems problems
		steps    int
		want     string
	}{
		"a problem that may explain the others": {problems{wrongDisk, damage}, 1, "mount"},
		"a repair comes before a decision":      {problems{decision, damage}, 1, "repair --apply"},
		"the metadata comes before an index":    {problems{metadata, index}, 1, "rebuild-metadata"},
		"but not before a repair":               {problems{metadata, damage}, 1, "repair --apply"},
		"nor if it has no command":              {problems{metadataProblem(advice.Do("think")), index}, 1, "--only-damaged"},
		"an index comes before a decision":      {problems{decision, index}, 1, "--only-damaged"},
		"the plan covers indexes too":           {problems{index, damage}, 2, "repair --apply"},
		"a few indexes":                         {slices.Repeat(problems{index}, repair.MostNamed), 1, "--only-damaged"},
		"too many to name":                      {slices.Repeat(problems{index}, repair.MostNamed+1), 1, "--only-damaged"},
		"too many beside a decision":            {append(slices.Repeat(problems{index}, repair.MostNamed+1), decision), 1, "repair --apply"},
		"the same without a plan":               {append(slices.Repeat(problems{index}, repair.MostNamed+1), decision), 0, "--only-damaged"},
		"a snapshot":                            {problems{snapshot}, 1, "--kinds snapshot"},
		"a decision with a command":             {problems{noCommand, decision}, 0, "decide"},
		"none has a command":                    {problems{noCommand}, 0, "think"},
		"startup's own repair doesn't help":     {problems{problemWith(finding.LogTornTail, leftToStartup)}, 0, ""},
	} {
		a.report.Problems = c.problems
		a.Steps = slices.Repeat([]*planned.Step{{}}, c.steps)
		checkStep(t, name, a.next(), c.want)
	}
}

func TestManyIndexesAreRebuiltUnlessThatReadsMuchMore(t *testing.T) {
	c := drawn.New(t, "a")
	a := newAdviser(t, c.Open())
	quick, err := facts.Read(t.Context(), a.store, facts.Options{Depth: facts.Quick})
	if err != nil {
		t.Fatal(err)
	}
	a.report.Report = *quick
	for logSize, want := range map[int64][]string{1 << 10: {"data/t-0"}, facts.FullUpTo: nil} {
		p := new(logdir.Partition)
		var logs []string
		for base := range int64(4 * repair.MostNamed) {
			log := &logdir.Entry{Path: filepath.Join("data", "t-0", logdir.FileName(base, logdir.KindLog)), Size: logSize}
			p.Segments = append(p.Segments, logdir.Segment{BaseOffset: base, Log: log})
			logs = append(logs, log.Path)
		}
		a.report.Dirs = []*facts.LogDir{{Path: "data", Replicas: []*facts.Replica{{Path: "data/t-0", Partition: p}}}}
		if got := a.directoriesToIndex(logs[:repair.MostNamed+1]); len(got) != len(want) || got != nil && filepath.ToSlash(got[0]) != want[0] {
			t.Errorf("with logs of %d bytes: got %q, want %q", logSize, got, want)
		}
	}
}

func TestTheNextStepWithoutARepair(t *testing.T) {
	s := drawn.New(t, "a").Open()
	mayStart := func(a adviser) *Report {
		a.report.Start = facts.Yes
		a.report.Dirs = []*facts.LogDir{new(facts.LogDir)}
		return a.report
	}
	for name, c := range map[string]struct {
		change func(adviser)
		want   string
	}{
		"a healthy broker": {func(a adviser) { a.report.Start = facts.Yes }, ""},
		"only warnings":    {func(a adviser) { mayStart(a).Checked.Warnings = 1 }, "start the broker"},
		"some partitions":  {func(a adviser) { mayStart(a).Unchosen = 1 }, checkOthersAndStart},
		"a transaction hangs": {func(a adviser) {
			mayStart(a).Checked.Warnings = 1
			a.report.Dirs[0].Replicas = []*facts.Replica{{Hanging: new(facts.Hanging)}}
		}, ""},
		"startup repairs the damage": {func(a adviser) {
			a.report.Start = facts.Yes
			a.report.Problems = append(a.report.Problems, problemWith(finding.LogTornTail, leftToStartup))
		}, "start the broker"},
		"a lost metadata log":      {func(a adviser) { a.Steps = []*planned.Step{{Kind: planned.RestoreMetadata}} }, "repair --apply"},
		"the objection has a step": {func(a adviser) { a.report.mainObjection.next = run("resolve") }, "resolve"},
		"so has one about the leader": {func(a adviser) {
			a.report.mainObjection.Precondition = finding.NeedsNoShortLeader
			a.report.mainObjection.next = run("resolve")
		}, "resolve"},
		"other log dirs may be missing": {func(a adviser) { a.report.mainObjection.Precondition = finding.NeedsAllPartitions }, "kafsck status"},
	} {
		a := newAdviser(t, s)
		c.change(a)
		checkStep(t, name, a.next(), c.want)
	}
}

func TestWhichDecisionIsOfferedWithoutAProblem(t *testing.T) {
	a := newAdviser(t, drawn.New(t, "a").Open())
	unverified := new(finding.Finding)
	for name, c := range map[string]struct {
		decision decision.Decision
		cause    *finding.Finding
		want     bool
	}{
		"a decision about damage":         {decision.Decision{}, nil, true},
		"a warning":                       {decision.Decision{Warning: true}, nil, false},
		"a warning about another finding": {decision.Decision{Warning: true}, unverified, false},
		"a warning about the objection":   {decision.Decision{Warning: true, Cause: unverified}, unverified, true},
	} {
		a.Decisions = []*decision.Decision{&c.decision}
		a.report.mainObjection.unverified = c.cause
		if got := a.next().More != nil || a.stepToResolve(a.report.mainObjection).More != nil; got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestTheNextStepOfRecovery(t *testing.T) {
	forbid := func(next advice.Step) func(*Forecast) {
		return func(f *Forecast) { f.Start, f.Next = facts.No, next }
	}
	const check = "kafsck status --full"
	for name, c := range map[string]struct {
		change func(*Forecast)
		want   string
	}{
		"a repair comes first":                 {forbid(run("fix")), "| fix"},
		"nothing to suggest":                   {forbid(advice.Step{}), "check again"},
		"a repair of read-only files":          {forbid(advice.MakeWritable()), "read-only"},
		"read-only files that need no repair":  {func(f *Forecast) { f.Next = advice.MakeWritable() }, check},
		"a controller without a vote":          {func(f *Forecast) { f.NonVoters, f.Next = make([]facts.NonVoter, 1), run("join") }, "join"},
		"one partition after a clean shutdown": {func(f *Forecast) { f.Dirs = []*facts.LogDir{{Clean: true}} }, "kafsck recovery"},
		"one partition after a crash":          {func(f *Forecast) { f.Dirs = []*facts.LogDir{{}} }, check},
		"a log dir after a clean shutdown":     {func(f *Forecast) { f.Dirs = []*facts.LogDir{{Clean: true, FullyChecked: true}} }, check},
		"a problem that startup leaves alone":  {func(f *Forecast) { f.Next = advice.Do("start the broker") }, check},
		"an incomplete batch is truncated":     {func(f *Forecast) { f.Lost.Bytes, f.Next = 58, advice.Do("start the broker") }, "| start the broker"},
	} {
		f := &Forecast{&Report{Start: facts.Yes}, new(facts.Forecast)}
		c.change(f)
		checkStep(t, name, f.Advice([]string{"data"}), c.want)
	}
}

func TestTheNextStepForHangingTransactions(t *testing.T) {
	replica := &facts.Replica{Name: logdir.PartitionDir{Topic: "orders"}}
	replica.Hanging = &facts.Hanging{Replica: replica}
	for count, want := range []string{"", "transactions --topic orders", "transactions"} {
		r := new(Report)
		r.Dirs = []*facts.LogDir{{Replicas: slices.Repeat([]*facts.Replica{replica}, count)}}
		checkStep(t, text.Count(count, "transaction"), r.NextStep(), want)
	}
}

func TestOnlyAProblemOfTheLogDirComesBeforeAQuestion(t *testing.T) {
	for problem, want := range map[*repair.Remedy]bool{problemWith(finding.NodeIDMismatch, ofLogDir): true, problemWith(finding.LogGarbage): false} {
		a := adviser{report: &Report{Problems: []*repair.Remedy{problem}}}
		if got := a.worstProblemPrecedesQuery(); got != want {
			t.Errorf("%s: got %v", problem.Code, got)
		}
	}
}

func TestShareCommand(t *testing.T) {
	remedy := func(action advice.Action, code finding.Code, step advice.Step) *repair.Remedy {
		r := &repair.Remedy{Action: action, Step: step}
		r.Code = code
		return r
	}
	// The problems of one group share a command.
	groups := [][]*repair.Remedy{
		{remedy(advice.ToRebuildIndex, finding.IndexMissing, advice.RebuildIndex("a")), remedy(advice.ToRebuildIndex, finding.TimeIndexMissing, advice.RebuildIndex("b"))},
		{remedy(advice.ToRebuildIndex, finding.SnapshotMissing, advice.RebuildSnapshots("a")), remedy(advice.ToRebuildIndex, finding.SnapshotMissing, advice.RebuildSnapshots("b"))},
		{remedy(advice.ToSave, finding.PartitionDelete, advice.MoveAway("a")), remedy(advice.ToSave, finding.PartitionDelete, advice.MoveAway("b"))},
		{remedy(advice.ToRebuildMetadata, finding.PartitionStray, advice.RebuildMetadata([]string{"d"})), remedy(advice.ToRebuildMetadata, finding.RecordsMissing, advice.RebuildMetadata([]string{"d"}))},
		{remedy(advice.ToSave, finding.PartitionDelete, advice.Salvage([]string{"of-a-running-broker"}))},
		{remedy(advice.ToRestore, finding.PartitionDuplicate, advice.MoveAway("a"))},
		{remedy(advice.ToRestore, finding.PartitionDuplicate, advice.MoveAway("b"))},
	}
	for i, group := range groups {
		for k, other := range groups {
			if got := shareCommand(group[0], other[len(other)-1]); got != (i == k) {
				t.Errorf("groups %d and %d: got %t", i, k, got)
			}
		}
	}
}

func TestStartupIsOnlyAdvisedForWhatWasChecked(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	a.report.Problems = remedies{problemWith(finding.LogTornTail, leftToStartup)}
	for name, c := range map[string]struct {
		start    facts.When
		unchosen int
		want     string
	}{
		"all partitions":                   {start: facts.Yes, want: "start the broker, which fixes"},
		"some partitions":                  {start: facts.Yes, unchosen: 1, want: checkOthersAndStart},
		"some partitions and an objection": {start: facts.Later, unchosen: 1},
	} {
		a.report.Start = c.start
		a.report.Unchosen = c.unchosen
		checkStep(t, name, a.next(), c.want)
	}
}

func TestAStepThatLeavesProblemsAsksForAnotherCheck(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	a.report.mainObjection.next = run("this comes after the problems")
	move := problemWith(finding.FileName, withStep(run("move")))
	restore := problemWith(finding.RecordsMissing, withStep(run("restore")))
	for name, c := range map[string]struct {
		problems remedies
		want     bool
	}{
		"one command resolves both":  {problems: remedies{move, move}},
		"each needs its own command": {problems: remedies{move, restore}, want: true},
		"repair lists what remains":  {problems: remedies{problemWith(finding.LogGarbage, inPlan), restore}},
		"there is nothing to run":    {problems: remedies{problemWith(finding.NodeIDMismatch, ofLogDir, withStep(advice.Do("think"))), restore}},
	} {
		a.report.Problems = c.problems
		if step := a.next(); addsInstruction(step, "repeat this check") != c.want {
			t.Errorf("%s: %+v", name, step)
		}
	}
}

func TestWhatComesBeforeAQuestionToTheCluster(t *testing.T) {
	s := scenes.New(t)
	dir := adviserOn(s, facts.Options{}).report.Dirs[0]
	doubt := &finding.Finding{Code: finding.OwnerMismatch}
	for name, c := range map[string]struct {
		decision decision.Decision
		problems remedies
		doubt    *finding.Finding
		asks     bool
	}{
		"a fault of the log dir": {
			decision: decision.Decision{AsksLeaders: true},
			problems: remedies{problemWith(finding.NodeIDMismatch, ofLogDir)},
		},
		"one that needs the answer": {
			decision: decision.Decision{AsksLeaders: true},
			problems: remedies{problemWith(finding.NodeIDMismatch, ofLogDir, waitsFor(decision.Decision{QuorumOf: dir}))},
			asks:     true,
		},
		"a doubt that a new disk explains": {decision: decision.Decision{NewDisk: dir, Cause: doubt, Recommended: run("fix")}, doubt: doubt, asks: true},
		"another doubt":                    {decision: decision.Decision{NewDisk: dir, Recommended: run("fix")}, doubt: doubt},
		"another doubt without a step":     {decision: decision.Decision{NewDisk: dir}, doubt: doubt, asks: true},
		"missing evidence":                 {decision: decision.Decision{NewDisk: dir, Cause: doubt, Recommended: run("fix")}, asks: true},
	} {
		a := adviserOn(s, facts.Options{})
		a.Decisions = []*decision.Decision{&c.decision}
		a.report.Problems = c.problems
		a.report.mainObjection.unverified = c.doubt
		a.advise()
		if (a.report.Question != nil) != c.asks {
			t.Errorf("%s: %+v", name, a.report.First)
		}
	}
}

func TestAReleaseThatIsTooOldComesBeforeAnyRepair(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	a.report.Dirs[0].Replicas[0].Prediction = &startup.Prediction{FormatTooNew: true}
	refused := problemWith(finding.ReleaseMismatch)
	a.report.Problems = remedies{problemWith(finding.LogGarbage, inPlan), refused}
	a.advise()
	if a.report.Next.Repairs() || refused.Step.IsZero() || refused.Step.Instruction != a.report.Next.Instruction {
		t.Errorf("next: %+v, for the log dir: %+v", a.report.Next, refused.Step)
	}
}

func TestAControllerIsRepairedBeforeItRejoins(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	a.Facts().NonVoters = []facts.NonVoter{{LogDir: a.report.Dirs[0]}}
	a.report.Problems = remedies{problemWith(finding.LogGarbage, inPlan)}
	checkStep(t, "a damaged observer", a.next(), "repair --apply")
}

func TestNobodyIsAskedForAConfigThatWasGiven(t *testing.T) {
	s := scenes.New(t)
	s.Configure(scenes.Combined, "data")
	step := adviserOn(s, facts.Options{}).stepToResolve(leavesOpen(finding.NeedsAllPartitions, "a disk is missing"))
	checkStep(t, "a missing disk", step, "")
}

func TestOnlyADoubtAboutTheLeaderAsksForAComparison(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	a.Facts().Unproven = []facts.UnprovenReplica{{Partition: "orders-0", Evidence: facts.NoEvidence}}
	for precondition, want := range map[finding.Precondition]string{
		finding.NeedsNoShortLeader: "--assume-complete orders-0",
		finding.NeedsCompleteLogs:  "",
	} {
		checkStep(t, string(precondition), a.stepToResolve(leavesOpen(precondition, "unknown")), want)
	}
}

func TestAQuestionAboutANewDiskSkipsNothingWithoutAnObjection(t *testing.T) {
	a := adviser{report: new(Report)}
	if a.skipsMainObjection(new(advice.Question), run("fix")) {
		t.Error("the question is put off")
	}
}

func TestADeletedLogIsOnlyCopiedBackFromARunningBroker(t *testing.T) {
	for _, running := range []bool{true, false} {
		s := scenes.New(t)
		s.Remove("data/orders-0/00000000000000000002.log")
		if running {
			locktest.Hold(t, s.At("data"))
		}
		a := adviserOn(s, facts.Options{})
		a.advise()
		copiesBack := strings.HasPrefix(a.report.Next.Instruction, "keep the broker running")
		if copiesBack != running || a.report.savesDeletedLog != running {
			t.Errorf("running: %v, but got %+v", running, a.report.Next)
		}
	}
}
