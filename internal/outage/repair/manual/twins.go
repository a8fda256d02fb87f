package manual

// If a disk is given together with its backup, any other advice might be about the backup. This file asks which one is in use.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// AsksAboutTwins reports whether a decision is the question which of two log dirs is in use.
func AsksAboutTwins(d *decision.Decision) bool { return d.Twins != nil }

// askAboutTwins keeps the backup among the inputs, because it may have records that the disk has lost.
func (a Adviser) askAboutTwins(d *decision.Decision, dir *facts.LogDir) {
	for _, twin := range dir.Evidence.Twins() {
		d.Twins = append(d.Twins, twin.Path)
	}
	if d.Twins == nil {
		return
	}
	step := a.statusWithBackups()
	if step.IsZero() {
		either := text.List(append(slices.Clone(d.Twins), dir.Path), "or")
		step = a.Commands.StatusWithConfig("to find out whether the broker uses " + either + ", check again with its configuration")
		step.More = []advice.Step{advice.Do("if you know which one it uses, give only that one as a PATH, and the backup with --from")}
	}
	d.Choices = nil
	d.Recommend(advice.Unclassified, step)
	d.ShortAdvice = "say which one is in use"
}

// statusWithBackups returns the check that only reads those twins which log.dirs leaves out, or the zero Step if there are none.
func (a Adviser) statusWithBackups() advice.Step {
	s := a.Cluster.Store
	isConfigured := func(d *logdir.Dir) bool { return s.DirEvidence(d).Broker.HasAllDirsFromConfig }
	var disks, backups []string
	for _, d := range s.Dirs() {
		if !isConfigured(d) && slices.ContainsFunc(s.DirEvidence(d).Twins(), isConfigured) {
			backups = append(backups, d.Path)
		} else {
			disks = append(disks, d.Path)
		}
	}
	if backups == nil {
		return advice.Step{}
	}
	status := advice.Kafsck("status")
	isUseless := func(backup string) bool { return !a.Cluster.HasCopyIn(backup, disks) } // --from would refuse it
	for _, dir := range slices.Concat(a.Cluster.From, slices.DeleteFunc(slices.Clone(backups), isUseless)) {
		status = status.Args("--from").Paths(dir)
	}
	status = a.Commands.WithTypedFlags(status.Paths(slices.Concat(disks, a.Commands.Typed.Digests)...))
	return advice.Do("the broker doesn't use "+text.List(backups, "or")+", so check again with only its own log dirs as PATHs", status)
}
