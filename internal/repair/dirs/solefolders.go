package dirs

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/text"
)

// soleFolders are the parts of a foreign directory that have records which no replica has.
type soleFolders []survey.SoleFolder

func soleFoldersIn(partitions []*planned.Partition, path string) (found soleFolders) {
	for _, p := range partitions {
		found = append(found, p.Seen.SoleFoldersIn(path)...)
	}
	return found
}

// needed returns the first one with records that retention can't have deleted, or nil.
func (folders soleFolders) needed() *survey.SoleFolder {
	if i := slices.IndexFunc(folders, func(f survey.SoleFolder) bool { return f.Offsets != nil }); i >= 0 {
		return &folders[i]
	}
	return nil
}

// earlierText names the offsets from before the first segments, or is "".
func (folders soleFolders) earlierText() string {
	const mostNamed = 3
	var parts []string
	for _, f := range folders {
		if f.Earlier != nil {
			parts = append(parts, fmt.Sprintf("%s of %s", f.Earlier, f.Partition.Name))
		}
	}
	if others := len(parts) - mostNamed; others > 0 {
		parts = append(parts[:mostNamed], "older records in "+text.Count(others, "more directory"))
	}
	return text.List(parts, "and")
}

// noteCost adds to the step that moves the directory away which records go with it.
func (folders soleFolders) noteCost(step *planned.Step) *planned.Step {
	if earlier := folders.earlierText(); earlier != "" {
		content := earlier + ", which no replica has; retention may have deleted them"
		step.Text += ". It has " + content
		step.Cost = "moves " + filepath.Base(step.Path) + " away with " + content
	}
	return step
}

// askAboutSoleFolder completes the decision about a directory that can't stay, but has records that nothing else has. It
// recommends no change, because the log may have been cut on purpose after the copy was made.
func askAboutSoleFolder(d *decision.Decision, dir *facts.LogDir, f *survey.SoleFolder) {
	name := f.Partition.Name.String()
	content := fmt.Sprintf("%s has %s that %s lacks (%s)", f.Path, text.Count(f.Records, "intact record"), name, f.Offsets)
	d.Situation = fmt.Sprintf("a broker doesn't start because of the name %s, but %s", filepath.Base(d.Path), content)
	d.RecordsAtStake = f.Records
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
