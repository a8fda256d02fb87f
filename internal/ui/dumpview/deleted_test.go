package dumpview

import (
	"testing"

	"github.com/kafsck/kafsck/internal/segments/dump"
)

func TestOneNoteCoversAllDeletedRecords(t *testing.T) {
	log := func(file string, below, likelyBelow int64) dump.Summary {
		return dump.Summary{File: file, Deleted: dump.Deleted{Below: below, LikelyBelow: likelyBelow}}
	}
	const certain = "the output includes deleted records: the log start offset of a-0 is 5"
	for want, files := range map[string][]dump.Summary{
		"":                                 {log("a-0/0.log", 0, 0)},
		certain:                            {log("b-0/0.log", 0, 0), log("a-0/0.log", 5, 0), log("a-0/3.log", 5, 0)},
		certain + ", or probably 9 by now": {log("a-0/0.log", 5, 9), log("a-0/7.log", 0, 9)},
		certain + " (and likewise in 2 more partitions)":                                           {log("a-0/0.log", 5, 0), log("b-0/0.log", 7, 0), log("c-0/0.log", 0, 7)},
		"the output probably includes deleted records: the leader epochs of a-0 begin at offset 9": {log("a-0/0.log", 0, 9)},
	} {
		if got := deletedNote(dump.DeletedPartitions(files)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
