package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// No broker uses a copy, such as a test fixture. Advice about one must not speak of starting or stopping a broker, and
// should mention what only a copy allows: taking it again, and accepting its damage.

// isCopy reports whether the file or partition at a path, which may be missing, is outside a broker's log dir.
func isCopy(s *store.Store, path string) bool {
	p, d := partitionAndLogDir(s, path)
	if d.IsGraylogJournal() { // it has none of a broker's files
		return false
	}
	if t, err := s.FS().Open(path); err == nil {
		return situation.PlaceOfTarget(t).Value == situation.Copy
	}
	return situation.PlaceOfTarget(&logdir.Target{Partition: p, LogDir: d}).Value == situation.Copy
}

// OnlyCopies reports whether no input of a run is in a broker's log dir, and the user has named no broker's
// configuration.
func OnlyCopies(s *store.Store) bool {
	return s.ConfigPath() == "" && !slices.ContainsFunc(s.Targets(), func(t *logdir.Target) bool {
		return situation.PlaceOfTarget(t).Value != situation.Copy || t.EnclosingLogDir().IsGraylogJournal()
	})
}

// FitToPlace removes the demand to stop the broker from a step if the run has only read copies.
func FitToPlace(s *store.Store, step advice.Step) advice.Step {
	if step.StopBrokerFirst && OnlyCopies(s) {
		step.StopBrokerFirst = false
	}
	return step
}

// acceptOnPurpose is the alternative to replacing a damaged copy.
func acceptOnPurpose() advice.Step {
	return advice.Do("if the damage is intended, kafsck sanity-check --baseline can accept it in your CI job")
}

// IncompleteCopy returns the step for a copied log that ends inside a batch.
func IncompleteCopy(log string) advice.Step {
	step := advice.Do("capture the file again, preferably from a closed segment or a stopped broker")
	step.Why = log + " is incomplete. That usually happens if a copy or a download is interrupted, or if a broker is still writing the file"
	step.More = []advice.Step{acceptOnPurpose()}
	return step
}

// forPossiblePreallocation returns the step if the only errors are zeros at the end of copied logs, which dump and
// lookup can't tell from lost records. Otherwise it returns the zero Step.
func forPossiblePreallocation(s *store.Store, errs []*finding.Finding) advice.Step {
	if slices.ContainsFunc(errs, func(f *finding.Finding) bool { return !f.Detail.MayBePreallocated || !isCopy(s, f.File) }) {
		return advice.Step{}
	}
	step := advice.Do("check whether the other files show that records are missing",
		advice.Kafsck("sanity-check").With(s.SettingFlags()...).Paths(s.GivenPaths()...))
	if slices.Contains(s.GivenPaths(), "-") { // standard input can't be read again, and has no other files
		step = advice.Do("do nothing if that is where the log comes from")
	}
	step.Why = "the zeros are harmless if the log was copied from a running broker with log.preallocate"
	return step
}

// forIncompleteCopy is IncompleteCopy for torn, the worst of errs. It also says how to save the intact batches.
func forIncompleteCopy(s *store.Store, p *logdir.Partition, errs []*finding.Finding, torn *finding.Finding) advice.Step {
	step := IncompleteCopy(torn.File)
	if s.FS().InArchive(torn.File) || hasNoIntactBatch(torn) {
		return step
	}
	salvage := forCopy(s, p, errs, torn)
	if len(salvage.Commands) > 0 {
		step.More = append(step.More, advice.Do("if the original is gone, write a repaired copy with all intact records", salvage.Commands...))
	}
	step.Later = salvage.Later
	return step
}

// TornEndOfCopy returns the finding that worst is, or follows from, if its file is a copy that ends inside a batch.
// Otherwise it returns nil.
func TornEndOfCopy(s *store.Store, errs []*finding.Finding, worst *finding.Finding) *finding.Finding {
	if worst.Code != finding.LogTornTail && worst.Code != finding.RecordsMissing {
		return nil
	}
	i := slices.IndexFunc(errs, func(f *finding.Finding) bool { return f.Code == finding.LogTornTail && f.File == worst.File })
	if i < 0 || errs[i].Severity < finding.Error || !isCopy(s, worst.File) {
		return nil
	}
	return errs[i]
}

// ForArchivedCopy returns the step for a run over archives or piped input if its worst error is in a copy, or else the
// zero Step.
func ForArchivedCopy(s *store.Store, all []*finding.Finding) advice.Step {
	errs := needingAction(s, all)
	if len(errs) == 0 {
		return advice.Step{}
	}
	worst := errs[0]
	if worst.Severity < finding.Error || worst.Code.Unchecked() || !isCopy(s, worst.File) {
		return advice.Step{}
	}
	if torn := TornEndOfCopy(s, errs, worst); torn != nil {
		return IncompleteCopy(torn.File)
	}
	if step := forPossiblePreallocation(s, errs); !step.IsZero() {
		return step
	}
	step := advice.Do("capture the files again. If the originals are damaged too, run kafsck on them to get advice on a repair")
	step.Why = "kafsck doesn't change archives or piped input"
	step.More = []advice.Step{acceptOnPurpose()}
	return step
}
