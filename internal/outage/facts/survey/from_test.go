package survey

import (
	"fmt"
	"testing"
)

func TestWhatFromAccepts(t *testing.T) {
	stray := together(copyDir("1/t-0", marked("1", "stray")), remove("1/t-0"))
	checkExamples(t, groups, []example{
		{"a partition", "a a", after(only("0"), from("1/t-0")), "t:0b"},
		{"a log dir", "a a", after(only("0"), from("1")), "t:0b"},
		{"a directory without a partition's name", "a", after(copyDir("0/t-0", "copy"), from("copy")), "error"},
		{"another topic id", "a a", after(only("0"), withID("1/t-0", otherID), from("1")), "error"},
		{"a stray in a log dir", "a a", after(only("0"), stray, from("1")), "error"},
		{"a stray that is named", "a a", after(only("0"), stray, from(marked("1", "stray"))), "t:0b"},
	})
}

func TestOnlyALostDirectoryTakesTheTopicIDOfABackup(t *testing.T) {
	hasID := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).TopicID == topicID) }
	checkExamples(t, hasID, []example{
		{"the directory is lost", "a a a", after(only("0"), remove("0/t-0"), from("1"), from("2")), "true"},
		{"it has no id", "a a", after(only("0"), remove("0/t-0/partition.metadata"), from("1")), "false"},
	})
}

// A directory that doesn't match the digest of broker 1 is only a backup.
func TestFetchedSegmentsMustMatchTheirDigest(t *testing.T) {
	fetched := together(digested("1"), only("0"), from("2/t-0"))
	checkExamples(t, groups, []example{
		{"the same segments", "a ab|c/d ab|c/d", after(fetched), "t:01"},
		{"compacted segments", "a a.c|d a.c|d", after(fetched), "t:01"},
		{"another first batch", "a ab xb", after(fetched), "error"},
		{"another size", "a ab abc", after(fetched), "t:01b"},
		{"another epoch", "a ab a/b", after(fetched), "t:01b"},
		{"the first batch is damaged", "a abc abc", after(damage(2, 0), fetched), "t:01b"},
		{"a later batch is damaged", "a abc|d abc|d", after(damage(2, 1), fetched), "t:01b"},
		{"the last batch is damaged", "a abc abc", after(damage(2, 2), fetched), "t:01b"},
		{"damage in a compacted segment", "a abc.|e abc.|e", after(damage(2, 1), fetched), "t:01b"},
		{"a gap where nothing was compacted", "a ab|c a.c|d", after(deleteSegment(2, 3), fetched), "t:01b"},
		{"the digest has the same damage", "a abcd abcd", after(damage(1, 0), damage(2, 0), fetched), "t:01"},
		{"the digest has more damage", "a abcd abcd", after(damage(1, 0), damage(1, 3), fetched), "t:01"},
		{"the digest has no intact batch", "a a a", after(damage(1, 0), fetched), "t:01"},
	})
}

func TestFetchedSegmentsAreMatchedByName(t *testing.T) {
	checkExamples(t, groups, []example{
		{"a segment that the digest doesn't have", "a ab a|b", after(digested("1"), only("0"), from("2/t-0")), "t:01b"},
		{"one that only a local replica has", "ab xb", after(only("0"), from("1/t-0")), "t:0b"},
		{"an empty segment", "a a|", after(digested("1"), from("1/t-0")), "t:01"},
		{"another record after the same damage", "a abc axc", after(damage(1, 0), damage(2, 0), digested("1"), only("0"), from("2/t-0")), "error"},
		{"a later first record", "a ab|c .b|c", after(digested("1"), only("0"), from("2/t-0")), "error"},
	})
}
