package survey

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
)

// twoDisks makes the log dirs 0 and 1 the disks of one KRaft broker.
var twoDisks = together(kraft(0, 0), remove("1"+metadataDir), format("1", 0, 1), withID("0/t-0", topicID), withID("1/t-0", topicID))

// bothDuplicates returns the directories on the disks 0 and 1.
func bothDuplicates(c *Cluster) (first, second Duplicate) {
	for _, p := range c.Partitions {
		if both := p.InGivenLogDirs[0].Duplicates(); both != nil {
			slices.SortFunc(both, func(a, b Duplicate) int { return strings.Compare(a.Path, b.Path) })
			return both[0], both[1]
		}
	}
	panic("the broker has no duplicates")
}

func neededByFirst(c *Cluster) string {
	first, second := bothDuplicates(c)
	need := first.NeedsFrom(second)
	return map[loose.Verdict]string{loose.Ask: "ask ", loose.MustReturn: "return "}[need.Verdict()] + digits(need.Offsets)
}

func TestWhenADuplicateMayHavePurgedItsBeginning(t *testing.T) {
	purged := together(twoDisks, deleteSegment(0, 0), write("0"+epochsFile, "0\n1\n0 2\n"))
	noEpochs, noID := remove("0"+epochsFile), remove("0/t-0/partition.metadata")
	emptyEpochs := write("0"+epochsFile, "0\n0\n")
	checkExamples(t, neededByFirst, []example{
		{"the other one is an older copy", "ab|cd|e ab|c", after(purged), "ask 01"},
		{"they share no offset", "ab|cd|e ab", after(purged), "ask 01"},
		{"nothing was written since", "ab|cd|e ab|cd|e", after(purged), "ask 01"},
		{"it is damaged too", "ab|cd|e ab|cd|e", after(purged, damage(0, 2), deleteSegment(1, 2)), "ask 01"},
		{"it has never had the other's last records", "ab|cd ab|cd|e", after(purged, checkpoint(0, watermarks, 4)), "return 014"},
		{"it has no leader epochs", "ab|cd|e ab", after(purged, noEpochs), "ask 01"},
		{"its list of them is empty", "ab|cd|e ab|cd|e", after(purged, emptyEpochs), "ask 01"},
		{"it has only files of the other", "ab|cd|e ab|cd|e", after(purged, noEpochs), "return 01"},
		{"it lacks its topic id too", "ab|cd|e ab|cd|e", after(purged, emptyEpochs, noID), "return 01"},
		{"it lacks a later segment too", "ab|cd|e|f|g ab|cd|e|f|g", after(purged, emptyEpochs, deleteSegment(0, 4)), "return 014"},
		{"neither has leader epochs", "ab|cd|e ab|cd|e", after(purged, noEpochs, remove("1"+epochsFile)), "ask 01"},
		{"it lacks both, but has newer records", "ab|cd|e ab", after(purged, noEpochs, noID), "ask 01"},
		{"its epochs show the loss", "ab|cd|e ab", after(twoDisks, deleteSegment(0, 0)), "return 01"},
	})
}

func TestAQuickCheckReadsBothDuplicates(t *testing.T) {
	checkExamples(t, neededByFirst, []example{
		{"equal", "abc|de|f abc|de|f", after(twoDisks, clean(0), clean(1), quick), ""},
		{"damaged", "abc|de|f abc|de|f", after(twoDisks, clean(0), clean(1), quick, damage(0, 1)), "return 1"},
	})
}

func TestWhatIsLostIfStartupSetsADuplicateAside(t *testing.T) {
	lost := func(c *Cluster) string {
		for _, p := range c.Report.Problems {
			if p.Lost {
				return fmt.Sprintf("%d in %d-%d", p.Records, p.FirstOffset, p.LastOffset)
			}
		}
		return "nothing"
	}
	setAside := together(twoDisks, remove("1/t-0/partition.metadata"))
	checkExamples(t, lost, []example{
		{"an equal copy", "ab|cd ab|cd", after(setAside), "nothing"},
		{"a longer one", "ab ab|cd", after(setAside), "2 in 2-3"},
	})
}
