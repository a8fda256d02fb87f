package triage

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

// fault is the finding that the next step is about, with what the rules need to know about it.
type fault struct {
	*finding.Finding
	store     *store.Store
	partition *logdir.Partition // nil if the file is in none
	logDir    *logdir.Dir       // nil if the file is in none
	place     place
	// peers are all findings that need action and are as severe as this one, which is among them.
	peers []*finding.Finding
	// all are the findings of the run.
	all []*finding.Finding
}

// Next returns the one step to take about the worst findings, according to the table nextSteps. The commands that call
// it know neither the other replicas nor what broker startup would do. So it only advises what can't lose records, and
// refers to kafsck repair for all other damage in a log dir.
func Next(s *store.Store, all []*finding.Finding) advice.Step {
	if step := ForDeletedLog(s, s.Dirs(), all); !step.IsZero() {
		return step
	}
	if step := ForFailingDisk(s); !step.IsZero() {
		return step
	}
	peers := needingAction(s, slices.Concat(all, lossesBesideNamedIndexes(s, all)))
	if len(peers) == 0 {
		return FitToPlace(s, forNotes(s, all))
	}
	// An index is rebuilt from its log, so any other damage comes first.
	firstOther := slices.IndexFunc(peers, func(f *finding.Finding) bool { return f.Code.Area() != finding.AreaIndex })
	f := &fault{Finding: peers[max(firstOther, 0)], store: s, peers: peers, all: all}
	f.partition, f.logDir = partitionAndLogDir(s, f.File)
	f.place = placeOf(s, f.Finding, f.partition, f.logDir)
	for _, rule := range nextSteps {
		if rule.appliesTo(f) {
			step := rule.step(f)
			step.Later = append(step.Later, f.remainingErrors()...)
			return FitToPlace(s, step)
		}
	}
	return advice.Step{}
}

// AfterCheck returns the step for the findings, or else for the files that were left out.
func AfterCheck(s *store.Store, findings []*finding.Finding, c store.Coverage) advice.Step {
	if step := Next(s, findings); !step.IsZero() {
		return step
	}
	return ForLeftOut(s, c)
}

// lossesBesideNamedIndexes returns the losses that explain why the indexes which the user has named point past their logs. The
// check of a single index doesn't report them, but no rebuild brings those records back.
func lossesBesideNamedIndexes(s *store.Store, all []*finding.Finding) (losses []*finding.Finding) {
	pointsPastLog := map[string]bool{}
	for _, f := range all {
		if f.Code == finding.RecordsMissing { // the run has looked for losses itself
			return nil
		}
		if finding.SuggestsLongerLog(*f) && f.Severity == finding.Error && !f.Detail.Baseline {
			pointsPastLog[f.File] = true
		}
	}
	for _, t := range s.Targets() {
		if t.File == nil || !pointsPastLog[t.File.Path] || t.File.Segment().Log == nil {
			continue
		}
		p := t.File.Partition()
		for _, loss := range assess.In(s).MissingIn(p, p.OffsetsOf(t.File.ParsedName.BaseOffset)).Proved() {
			losses = append(losses, &loss)
		}
	}
	return losses
}

// remainingErrors returns a step for an error of a copy that is outside any partition, such as in a checkpoint. The
// steps for copies only cover the partitions and the logs, whose errors are never in AreaOther.
func (f *fault) remainingErrors() []advice.Step {
	if f.place != inCopy || f.kind() != errorFault {
		return nil
	}
	for _, other := range f.peers {
		if other.Code == f.Code || other.Code.Area() != finding.AreaOther {
			continue
		}
		if p, _ := partitionAndLogDir(f.store, other.File); p == nil {
			return []advice.Step{advice.Explain(string(other.Code)).WithInstruction("read how to fix the error in " + other.File)}
		}
	}
	return nil
}

// forNotes returns the step for the few notes that the user should act on, or the zero Step.
func forNotes(s *store.Store, notes []*finding.Finding) advice.Step {
	if slices.ContainsFunc(notes, func(f *finding.Finding) bool { return f.Code == finding.TimestampUnit && !f.Detail.Baseline }) {
		return advice.Do("make the producer send its timestamps in milliseconds")
	}
	return denserIndexes(s, notes)
}

// needingAction returns the errors, or the warnings if there are none, the worst first.
// It leaves out the findings that the user has accepted with --baseline, and paths that don't exist.
func needingAction(s *store.Store, all []*finding.Finding) []*finding.Finding {
	findings := slices.DeleteFunc(slices.Clone(all), func(f *finding.Finding) bool {
		if f.Code == finding.IOError {
			_, err := os.Lstat(s.FS().UnpackedPath(f.File)) // a dangling link exists, and its disk may only be unmounted
			return errors.Is(err, fs.ErrNotExist)
		}
		return f.Detail.Baseline || f.Severity == finding.Info
	})
	slices.SortStableFunc(findings, func(a, b *finding.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(failingWarning(b), failingWarning(a)), faults.WorstFirst(a, b))
	})
	return slices.DeleteFunc(findings, func(f *finding.Finding) bool { return f.Severity < findings[0].Severity })
}

// failingWarning ranks a warning by its outcome, so that the next step is about the one that fails the run.
func failingWarning(f *finding.Finding) outcome.Outcome {
	return finding.OutcomeOf(f).If(f.Severity == finding.Warning)
}

// ForLeftOut returns the step with which a run could also check the files that it has left out, if there is one.
func ForLeftOut(s *store.Store, c store.Coverage) advice.Step {
	for _, t := range c.LeftOut() {
		if s.FS().InArchive(t.First) {
			continue
		}
		p, d := partitionAndLogDir(s, t.First)
		// t counts the files that were left out for one reason (Reading), and First is the path of one of them.
		lacksLog := t.Reading == store.LogAbsent || t.Reading == store.NoLog
		needsLog := lacksLog && t.Fails
		switch {
		case t.Reading == store.IndexAbsent && p != nil && p.Remote != nil:
			return FitToPlace(s, RebuildRemoteIndexes(s, p.Path))
		case t.Reading == store.IndexAbsent && p != nil:
			step := RebuildIndex(s, p.Path).WithInstruction("create the missing indexes of " + filepath.Base(p.Path))
			return FitToPlace(s, NoteIfStartupRebuilds(s, step, []string{t.First}))
		case needsLog && p != nil && p.Unread() != nil: // the log may be among the files that could not be read
			return advice.MakeReadable()
		case needsLog && t.Reading == store.NoLog && situation.IsInUse(d):
			return because(t.First+" has no .log", checkStartup(&fault{store: s, logDir: d}))
		case situation.IsInUse(d): // a log may be missing there because the broker has deleted it
		case needsLog, t.Reading == store.IndexAlone: // IndexAlone is an index without its log that fails no run
			return addMissingLogs()
		}
	}
	return advice.Step{}
}

func kindOf(f *finding.Finding) logdir.Kind { return logdir.ParseName(filepath.Base(f.File)).Kind }

// partitionsOf returns the directories with findings in the same kind of file as like: logs, or all other
// files.
func partitionsOf(findings []*finding.Finding, like *finding.Finding) (paths []string) {
	seen := map[string]bool{}
	for _, f := range findings {
		path := f.Dir()
		sameKind := (kindOf(f) == logdir.KindLog) == (kindOf(like) == logdir.KindLog)
		if sameKind && !seen[path] {
			paths = append(paths, path)
			seen[path] = true
		}
	}
	return paths
}
