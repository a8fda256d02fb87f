package survey

import (
	"fmt"
	"testing"
)

func TestWhichEmptyLogsADuplicateNeeds(t *testing.T) {
	count := func(c *Cluster) string {
		first, second := bothDuplicates(c)
		return fmt.Sprint(len(first.EmptyLogsIn(second.Listing)))
	}
	const both = "ab|cd|ef|g ab|cd|ef|g"
	lacksBeginning := together(twoDisks, deleteSegment(0, 0), deleteSegment(0, 2))
	emptied := together(write(logAt(1, 0), ""), write(logAt(1, 2), ""))
	compacted := checkpoint(0, cleanerOffsets, 6)
	endsEarly := together(deleteSegment(1, 4), deleteSegment(1, 6))
	checkExamples(t, count, []example{
		{"a whole copy has them", both, after(lacksBeginning, emptied, compacted), "2"},
		{"only they were moved", both, after(lacksBeginning, emptied, compacted, endsEarly, remove("1"+epochsFile)), "2"},
		{"an old copy ends within the loss", both, after(lacksBeginning, emptied, compacted, endsEarly), "0"},
		{"the topic isn't compacted", both, after(lacksBeginning, emptied), "0"},
		{"they aren't empty", both, after(lacksBeginning, compacted), "0"},
		{"nothing is missing", both, after(twoDisks, emptied, compacted), "0"},
	})
}
