package status

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/manual"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// This file chooses the one instruction that status prints as its "next:" line, from what the repair plan offers.

const checkOthersAndStart = "check the other partitions too, and then start the broker"

// adviser adds the advice to a report that already has its verdict. The plan knows the first thing to do about each
// problem, so the adviser only decides which one comes first.
type adviser struct {
	*repair.Plan
	report *Report
	store  *store.Store
}

func (a adviser) advise() {
	// Any other advice may lead to a shutdown, which would destroy a deleted log.
	forDeletedLog := a.ForDeletedLog()
	if step := a.NewerRelease(); !step.IsZero() && forDeletedLog.IsZero() {
		a.adviseNewerRelease(step)
		a.advisePreconditions()
		return
	}
	first := repair.First{Next: a.next()} // the step for the "next:" line
	// A question to the running cluster normally takes precedence.
	question := a.Question()
	if question != nil && !a.worstProblemPrecedesQuery() && !a.skipsMainObjection(question, first.Next) {
		first = repair.First{Next: question.Ask, Question: question}
	}
	if step := a.askForCompleteCopies(); !step.IsZero() {
		first = repair.First{Next: step}
	}
	if step := a.WhichIsInUse(); !step.IsZero() {
		first = repair.First{Next: step}
	}
	if !forDeletedLog.IsZero() {
		first = repair.First{Next: forDeletedLog}
		a.report.savesDeletedLog = true
		a.report.urgent = triage.WithDeletedLogs(a.store)
		a.report.answerThatBrokerRuns()
	} else if step := triage.ForFailingDisk(a.store); !step.IsZero() {
		first = repair.First{Next: step}
		a.report.diskFails = true
	}
	// HeedDisks replaces the advice that would fail on a read-only or full disk, also in the Problems. a.next must see
	// the original advice, so it runs earlier. First is embedded in the report, so this sets a.report.Next.
	a.report.First = a.HeedDisks(first, a.report.Problems)
	a.report.LastResorts = a.LastResorts(a.report.Question)
	a.advisePreconditions()
	a.offerOptionalRebuild()
	a.offerToLetDelete()
	a.offerFasterStart()
	a.report.plainRestart = a.aboutPlainRestart()
	if a.report.plainRestart != "" {
		a.report.Reason += ". " + a.report.plainRestart
	} else {
		a.report.IfStarted = a.report.outcomeOfStartingAnyway()
	}
	// Lagging replicas are intact, but their election would cost committed records, so say how to let them catch up.
	if a.report.Lagging > 0 {
		a.report.CatchUp = a.CatchUp()
	}
}

// askForCompleteCopies gives incomplete copies that no other input completes the same advice as the other commands.
// The plan's advice would rely on a startup or on other brokers, or rebuild the indexes that show the loss. It returns
// the new step of the worst problem, or the zero Step if that keeps its own.
func (a adviser) askForCompleteCopies() (first advice.Step) {
	if !a.isAboutCopies() {
		return advice.Step{}
	}
	for i, p := range a.report.Problems {
		if p.Replica == nil || p.Planned {
			continue
		}
		fault := triage.TornEndOfCopy(a.store, p.Replica.Findings, p.Finding)
		if hidesLoss := p.Code == finding.RecordsMissing && p.Action == advice.ToRebuildIndex; fault == nil && hidesLoss {
			fault = p.Finding
		}
		if fault == nil {
			continue
		}
		p.Action = advice.ToRestore
		p.Why = "capture the file again"
		p.Step = triage.Next(a.store, []*finding.Finding{fault})
		if i == 0 {
			first = p.Step
		}
	}
	return first
}

// forUnformattedCopies returns the step for a folder of copies, whose missing meta.properties only matters to someone
// who is putting a log dir together. For other inputs it returns the zero Step.
func (a adviser) forUnformattedCopies() advice.Step {
	cause := a.report.mainObjection.unverified
	if !a.isAboutCopies() || cause == nil || cause.Code != finding.LogDirUnformatted {
		return advice.Step{}
	}
	return advice.Do("only if a broker is to start on this folder, read how to make it a log dir",
		advice.Explain(string(cause.Code)).Commands...)
}

// isAboutCopies reports whether no broker is going to start on the files. A forecast assumes that one does.
func (a adviser) isAboutCopies() bool { return a.report.OnlyCopies() && !a.report.Forecasts() }

// adviseNewerRelease makes step the next one, because the release in --kafka-version can't read the logs. That step
// also resolves the log dirs that this release refuses.
func (a adviser) adviseNewerRelease(step advice.Step) {
	a.report.Next = step
	a.report.needsNewerRelease = true
	for _, p := range a.report.Problems {
		if p.Code == finding.ReleaseMismatch {
			p.Why = manual.InstallNewerRelease
			p.Step = step
		}
	}
}

// skipsMainObjection reports whether asking "is this a new disk?" would pass over the reason not to start that the
// headline of status names. That is so if the reason is a finding that the files can neither confirm nor rule out
// (unverified), and a new disk doesn't explain it. One answer to the question is to start the broker, so the step for
// that finding, next, must come first.
func (a adviser) skipsMainObjection(question *advice.Question, next advice.Step) bool {
	cause := a.report.mainObjection
	if !question.IsAboutNewDisk() || cause == nil || cause.unverified == nil || next.IsZero() {
		return false
	}
	return !a.SuggestsNewDisk(cause.unverified)
}

// next returns the first thing to do: the repairs that need no decision, then the decisions one by one, and then
// whatever provides the missing evidence. The zero Step means that there is no advice.
func (a adviser) next() advice.Step {
	if rejoin := a.Rejoin(); !rejoin.IsZero() && a.report.runsOrMayStart() {
		return rejoin
	}
	// Leave out the problems that the broker fixes by itself at startup.
	problems := slices.DeleteFunc(slices.Clone(a.report.Problems), func(p *repair.Remedy) bool { return p.Action == advice.ToStart })
	// NextStep has more useful advice for a transaction that hangs.
	nothingElseToDo := a.report.Start == facts.Yes && len(a.report.Hanging()) == 0
	brokerMayStart := nothingElseToDo && !a.isAboutCopies()
	onlyStartupNeeded := nothingElseToDo && len(a.report.Problems) > 0
	damageStays := slices.ContainsFunc(a.report.Problems, (*repair.Remedy).IsIgnoredByStartup)
	forDoubt := a.forDoubtWithoutStartup()
	switch {
	case a.report.Start == facts.Yes && !forDoubt.IsZero():
		return forDoubt
	case a.report.Start == facts.Yes && a.report.unloadableRisk != nil:
		return a.report.unloadableRisk.Remedy
	case onlyStartupNeeded && a.report.Unchosen > 0: // the user has selected only some partitions
		return advice.Step{Why: "the listed problems need no repair", Instruction: checkOthersAndStart}
	case onlyStartupNeeded && damageStays:
		return advice.Do("start the broker, because the listed problems need no repair")
	case onlyStartupNeeded:
		return advice.Do("start the broker, which fixes the listed problems by itself")
	case brokerMayStart && a.report.Unchosen > 0:
		return advice.Do(checkOthersAndStart)
	case brokerMayStart && a.report.Checked.Warnings > 0: // sanity-check sends people here
		return advice.Step{Why: "no warning stands in the way of startup", Instruction: "start the broker"}
	case brokerMayStart && a.report.recoversWrongIndex(): // and so does rebuild-index
		return advice.Do("start the broker, which rebuilds the newest indexes by itself")
	case a.report.Start == facts.Yes:
		return advice.Step{}
	case len(problems) == 0:
		return a.withoutProblems()
	// The only problems left are deletions. A deletion is usually intended, so any other reason not to
	// start, such as a log dir that wasn't given, comes first.
	case a.report.onlyDeletionsRemain() && !a.report.mainObjection.isAboutDeletion():
		if step := a.stepToResolve(a.report.mainObjection); !step.IsZero() {
			return step
		}
	}
	step := a.firstRemedy(problems)
	// If the command solves only some problems, remind the operator to check again instead of starting the broker.
	// kafsck repair --apply (Repairs) needs no reminder, because its own output lists what remains.
	needsOtherRemedy := func(p *repair.Remedy) bool { return !shareCommand(p, problems[0]) }
	isAction := len(step.Commands) > 0 || step.StopBrokerFirst // the latter includes editing a file by hand
	leavesProblems := slices.ContainsFunc(problems, needsOtherRemedy) || a.report.unloadable() != nil
	if isAction && !step.Repairs() && leavesProblems {
		step = step.WithRecheck()
	}
	return step
}

// shareCommand reports whether the suggested command for one of two problems also deals with the other.
func shareCommand(a, b *repair.Remedy) bool {
	// Of the steps that save a -delete directory, only the one that moves it away needs a stopped broker.
	movesDeleted := func(p *repair.Remedy) bool {
		return p.Code == finding.PartitionDelete && isDeletion(p) && p.Step.StopBrokerFirst
	}
	switch {
	case a.Action != b.Action:
		return false
	case a.Action == advice.ToRebuildIndex: // one command names all indexes, and another one all snapshots
		return (a.Code == finding.SnapshotMissing) == (b.Code == finding.SnapshotMissing)
	case movesDeleted(a) && movesDeleted(b): // one mv moves them all
		return true
	}
	return slices.EqualFunc(a.Step.Commands, b.Step.Commands, slices.Equal)
}

// firstRemedy returns the step for the problem that must be dealt with first.
func (a adviser) firstRemedy(problems []*repair.Remedy) advice.Step {
	if explainsOthers(problems[0]) {
		return a.NextFor(problems[0])
	}
	if step := a.forLossInHeadline(problems); !step.IsZero() {
		return step
	}
	step := a.smallestRepair(problems)
	// An index is rebuilt with the topic's settings, so the metadata log that has them comes before rebuild-index.
	needsMetadataFirst := !step.Repairs() && restoresMetadata(problems[0])
	if step.IsZero() || needsMetadataFirst {
		return a.firstDecision(problems)
	}
	// Lost records are worse than a wrong index, and the repair that answers their question rebuilds the index too.
	question := problems[0].WaitsFor
	worstIsLoss := question != nil && question.Kind == decision.Lost
	if step.Repairs() || !worstIsLoss {
		return step
	}
	if answer := a.firstDecision(problems); answer.Repairs() {
		return answer
	}
	return step
}

// forLossInHeadline returns the step for missing records that wait for the operator, unless the answer is about another fault.
// Such a loss is the first row of the table. The repairs for the rest aren't postponed, because the choices for a loss include
// them. Otherwise it returns the zero Step.
func (a adviser) forLossInHeadline(problems []*repair.Remedy) advice.Step {
	i := slices.IndexFunc(problems, func(p *repair.Remedy) bool { return p.WaitsFor != nil && p.WaitsFor.Kind == decision.Lost })
	if i < 0 {
		return advice.Step{}
	}
	loss, headline := problems[i], a.report.mainObjection
	switch {
	case headline.Refutes && headline.problem != loss, restoresMetadata(problems[0]), a.RepairsMetadata():
		return advice.Step{}
	case mayBeInOtherFile(loss):
		a.report.urgent = []string{loss.Partition}
		return a.NextFor(loss)
	}
	return a.RestoreOrAccept()
}

// mayBeInOtherFile reports whether missing records may be in a file that the operator must rename or decompress.
func mayBeInOtherFile(p *repair.Remedy) bool {
	return p.WaitsFor != nil && p.WaitsFor.MisnamedLog != ""
}

// restoresMetadata reports whether a problem is a controller's metadata log, for which there is a command.
func restoresMetadata(p *repair.Remedy) bool {
	return p.WaitsFor != nil && p.WaitsFor.Kind == decision.Metadata && len(p.WaitsFor.Recommended.Commands) > 0
}

// smallestRepair returns rebuild-index if only derived files are damaged and one command suits them, and otherwise the repair plan. It
// returns the zero Step if every problem waits for a decision. Derived files are indexes and producer snapshots.
func (a adviser) smallestRepair(problems []*repair.Remedy) advice.Step {
	var indexes, snapshots []string
	for _, p := range problems {
		switch {
		case p.Action == advice.ToRebuildIndex && p.Code != finding.SnapshotMissing:
			indexes = append(indexes, p.Indexes...)
		case p.Action == advice.ToRebuildIndex:
			snapshots = append(snapshots, p.Path)
		case p.Planned, p.WaitsFor != nil && p.WaitsFor.HasRecommendedOutcome(): // applying the plan fixes it
			return a.ApplyFor(problems[0]) // applies the whole plan; the worst problem only affects the wording
		}
	}
	if len(indexes)+len(snapshots) > 0 {
		indexes = a.withOptionalIndexes(indexes)
	}
	needsNoIndex := func(p *repair.Remedy) bool { return p.Action != advice.ToRebuildIndex }
	if len(indexes) > repair.MostNamed && len(snapshots) == 0 && !slices.ContainsFunc(problems, needsNoIndex) {
		if dirs := a.directoriesToIndex(indexes); dirs != nil {
			return triage.RebuildIndex(a.store, dirs...)
		}
	}
	// A command names only so many paths, and rebuild-index needs another run for snapshots.
	hasTooManyPaths := len(indexes)+len(snapshots) > repair.MostNamed
	needsTwoRuns := len(indexes) > 0 && len(snapshots) > 0
	exceedsOneCommand := hasTooManyPaths || needsTwoRuns
	switch {
	case exceedsOneCommand && len(a.Steps) > 0:
		return a.Commands().Apply("rebuild the damaged files", a.Narrowing()...)
	case len(indexes) > 0:
		return triage.RebuildIndex(a.store, indexes...)
	case len(snapshots) > 0:
		return advice.RebuildSnapshots(snapshots...)
	}
	return advice.Step{}
}

// directoriesToIndex returns a few partitions or log dirs in place of many logs and partitions. It returns nil if there are
// none, or if rebuild-index would then read much more than a repair.
func (a adviser) directoriesToIndex(paths []string) []string {
	var partitions []string
	for _, path := range paths {
		if logdir.ParseName(filepath.Base(path)).Kind == logdir.KindLog {
			path = filepath.Dir(path)
		}
		partitions = append(partitions, filepath.Clean(path))
	}
	slices.Sort(partitions)
	partitions = slices.Compact(partitions)
	dirs := partitions
	if len(dirs) > repair.MostNamed {
		dirs = triage.LogDirsToIndex(a.store, partitions)
	}
	// A repair reads the damaged logs if it is quick, and otherwise at least their partitions.
	ofRepair := a.logBytesIn(partitions)
	if a.report.Quick() {
		ofRepair = a.logBytesIn(paths)
	}
	if readsMuchMore := a.logBytesIn(dirs) > 2*ofRepair+facts.FullUpTo; readsMuchMore || len(dirs) > repair.MostNamed {
		return nil
	}
	return dirs
}

// logBytesIn returns the size of the checked logs that some paths name, directly or by their partition or log dir.
func (a adviser) logBytesIn(paths []string) (bytes int64) {
	isNamed := map[string]bool{}
	for _, path := range paths {
		isNamed[filepath.Clean(path)] = true
	}
	for _, d := range a.report.Dirs {
		for _, r := range d.Replicas {
			if r.Partition == nil { // its directory is missing
				continue
			}
			for _, log := range r.Partition.Logs() {
				if isNamed[filepath.Clean(log.Path)] || isNamed[filepath.Clean(r.Path)] || isNamed[filepath.Clean(d.Path)] {
					bytes += log.Size
				}
			}
		}
	}
	return bytes
}

// firstDecision returns the step for the worst problem, but a step without a command must not hide
// one that has a command.
func (a adviser) firstDecision(problems []*repair.Remedy) advice.Step {
	if i := slices.IndexFunc(a.Decisions, (*decision.Decision).RebuildsMetadata); i >= 0 && a.RestoresOnlyController() {
		return a.NextStep(a.Decisions[i])
	}
	for _, p := range problems {
		if step := a.NextFor(p); len(step.Commands) > 0 {
			return step
		}
	}
	return a.NextFor(problems[0])
}

// withoutProblems returns the step for a broker that may not start, although no problem needs a repair.
func (a adviser) withoutProblems() advice.Step {
	if slices.ContainsFunc(a.Steps, func(s *planned.Step) bool { return s.Kind == planned.RestoreMetadata }) {
		return a.ApplyForMetadata()
	}
	if step := a.forUnformattedCopies(); !step.IsZero() {
		return step
	}
	if step := a.stepToResolve(a.report.mainObjection); !step.IsZero() {
		return step
	}
	// Skip the decisions that are only warnings, because nothing is damaged there.
	if i := slices.IndexFunc(a.Decisions, func(d *decision.Decision) bool { return !d.Warning }); i >= 0 {
		return a.NextStep(a.Decisions[i])
	}
	// If only some partitions were selected, the plan has no decisions about their log dir.
	if f := a.report.mainObjection.unverified; f != nil {
		return advice.Explain(string(f.Code))
	}
	return a.forDoubtWithoutStartup()
}

// stepToResolve returns the step that resolves an objection, or the zero Step.
func (a adviser) stepToResolve(o *objection) advice.Step {
	aboutFinding := slices.IndexFunc(a.Decisions, func(d *decision.Decision) bool {
		// The decision about a metadata log comes from comparing its copies, so it has no finding as its cause.
		return o.unverified != nil && (d.Cause == o.unverified || d.Kind == decision.Metadata && d.Path == o.unverified.File)
	})
	switch {
	case o.problem != nil:
		return a.NextFor(o.problem)
	case aboutFinding >= 0:
		return a.NextStep(a.Decisions[aboutFinding])
	// Partitions may be on disks that weren't given. Without --config, advise it, because it lists all log dirs.
	case o.Precondition == finding.NeedsAllPartitions && a.store.Properties() == nil:
		return a.Commands().WithAllLogDirs()
	// A replica that lacks committed records might be elected. Advise comparing it with the other replicas, or catching up.
	case o.Precondition == finding.NeedsNoShortLeader && o.next.IsZero():
		if step := a.AskForEvidence(); !step.IsZero() {
			return step
		}
		return a.CatchUpElsewhere()
	}
	return o.next
}

// advisePreconditions says how each precondition of a safe startup can be verified, by resolving the objection
// against it. If the headline names that objection, the "next:" line already does so.
func (a adviser) advisePreconditions() {
	for i := range a.report.Preconditions {
		switch precondition := &a.report.Preconditions[i]; {
		case precondition.Standing == Shown: // it is verified already
		case precondition.strongestObjection == a.report.mainObjection:
			precondition.Next = a.report.Next
		default:
			precondition.Next = a.stepToResolve(precondition.strongestObjection)
		}
	}
}

// explainsOthers reports whether the other problems may only follow from this one. That is so for wrong owners,
// for a partition that exists twice, and for a problem of the log dir itself that the plan doesn't fix.
func explainsOthers(p *repair.Remedy) bool {
	isDeferred := p.WaitsFor != nil && p.WaitsFor.IsDeferred
	ofLogDir := p.Replica == nil && !p.Planned && !isDeferred
	return p.Action == advice.ToChown || p.Code == finding.PartitionDuplicate || ofLogDir
}

// worstProblemPrecedesQuery reports whether the worst problem must be solved before the cluster is queried.
func (a adviser) worstProblemPrecedesQuery() bool {
	if len(a.report.Problems) == 0 {
		return false
	}
	worst := a.report.Problems[0]
	// If the problem waits for a decision that needs the output of kafka-metadata-quorum.sh, the query comes first.
	awaitsAnswer := worst.WaitsFor.AsksQuorum()
	return explainsOthers(worst) && !awaitsAnswer
}

// NextStep returns Next or, if no file needs a repair, what to do about a hanging transaction.
func (s *Report) NextStep() advice.Step {
	if !s.Next.IsZero() {
		return s.Next
	}
	return s.forHangingTransactions()
}

// forHangingTransactions returns the command that shows how to end them, or the zero Step if there are none.
func (s *Report) forHangingTransactions() advice.Step {
	hanging := s.Hanging()
	if len(hanging) == 0 {
		return advice.Step{}
	}
	command := advice.Kafsck("transactions")
	if name := hanging[0].Replica.Name; len(hanging) == 1 {
		command = command.Flag("--topic", name.Topic).Flag("--partition", text.Int(name.Partition))
	}
	for _, d := range s.Dirs { // with all of them, it finds the coordinator's outcome too
		command = command.Paths(d.Path)
	}
	return advice.Do("see how to end the hanging "+text.Plural(len(hanging), "transaction"), command)
}
