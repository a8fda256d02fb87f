package manual

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// askAboutSoleCopy completes the decision about a file that can't keep its name, but may have records that nothing else has.
// Only a rename that loses nothing is recommended as a command, because scripts may run that unattended.
func askAboutSoleCopy(d *decision.Decision, c *survey.SoleCopy) {
	content := "it is compressed or unreadable, and may have records that the partition lacks"
	if c.Need.Records > 0 {
		d.RecordsAtStake = c.Need.Records
		content = fmt.Sprintf("it has %s that the partition lacks (%s)", text.Count(c.Need.Records, "intact record"), c.Need.Offsets) + c.Need.Caution()
	}
	d.Situation = fmt.Sprintf("a broker doesn't start because of the name %s, but %s", c.Name, content)
	d.Look = advice.Do("to see its records", advice.Kafsck("dump", "--print-data-log").Paths(c.Path))
	d.Choices = []advice.Step{
		advice.MoveFilesAway(c.Path).WithInstruction("only if the partition doesn't need its records, move the file out of the log dir"),
	}
	switch {
	case c.OnlyNeedsItsName():
		d.Recommend(advice.ToRestore, renameToSegment(c, "because "+content))
		d.ShortAdvice = "rename the segment"
		return
	case c.SegmentName != "" && c.IsIdentified:
		d.Choices = slices.Insert(d.Choices, 0, renameToSegment(c, "but only if it isn't an old copy"))
	case c.SegmentName != "":
		d.Choices = slices.Insert(d.Choices, 0, renameToSegment(c, "but only if it comes from this partition"))
	case c.Need.Records > 0:
		d.Choices = slices.Insert(d.Choices, 0, advice.Salvage([]string{c.Path}).WithInstruction("if you need these records, copy them out"))
	}
	d.Action = advice.ToSave
	d.ShortAdvice = "examine " + c.Name
	d.Recommended = d.Look.WithInstruction("examine " + c.Path + ", because " + content)
	d.Recommended.More = d.Choices
}

func renameToSegment(c *survey.SoleCopy, clause string) advice.Step {
	instruction := fmt.Sprintf("rename %s to %s, %s", c.Path, c.SegmentName, clause)
	if c.ReplacesEmptyLog { // no printed command overwrites a file
		return advice.Change(instruction + ". It replaces an empty file of that name")
	}
	return advice.RenameFile(c.Path, filepath.Join(filepath.Dir(c.Path), c.SegmentName)).WithInstruction(instruction)
}
