package dirs

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// soleFolderIn returns the first part of a foreign directory that a partition may need, or nil.
func soleFolderIn(partitions []*planned.Partition, path string) *survey.SoleFolder {
	for _, p := range partitions {
		if found := p.Seen.SoleFoldersIn(path); len(found) > 0 {
			return &found[0]
		}
	}
	return nil
}

// askAboutSoleFolder completes the decision about a directory that can't stay, but has records that nothing else has. It
// recommends no change, because the log may have been cut on purpose after the copy was made.
func askAboutSoleFolder(d *decision.Decision, dir *facts.LogDir, f *survey.SoleFolder) {
	name := f.Partition.Name.String()
	content := fmt.Sprintf("%s has a compressed or unreadable log, which may have records that %s lacks", f.Path, name)
	if f.Records > 0 {
		d.RecordsAtStake = f.Records
		content = fmt.Sprintf("%s has %s that %s lacks (%s)%s", f.Path, text.Count(f.Records, "intact record"), name, f.Offsets, f.Caution())
	}
	d.Situation = fmt.Sprintf("a broker doesn't start because of the name %s, but %s", filepath.Base(d.Path), content)
	d.Look = advice.Do("to see its records", advice.Kafsck("dump", "--print-data-log").Paths(f.Path))
	keep := advice.Salvage([]string{f.Path}).WithInstruction("if you need these records, copy them out")
	if spare := filepath.Join(dir.Path, name+survey.DuplicateSuffix); f.ContinuesLog() && f.Path != spare {
		instruction := "if these records belong in " + name + ", rename the directory, so that a repair restores them"
		keep = advice.RenameDir(f.Path, spare).WithInstruction(instruction)
	}
	d.Choices = []advice.Step{
		keep,
		advice.MoveAway(d.Path).WithInstruction("only if the partition doesn't need these records, move the directory out of the log dir"),
	}
	d.Action = advice.ToSave
	d.ShortAdvice = "examine " + filepath.Base(f.Path)
	d.Recommended = d.Look.WithInstruction("examine the directory, because " + content)
	d.Recommended.More = d.Choices
}
