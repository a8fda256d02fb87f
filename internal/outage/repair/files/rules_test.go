package files

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestRemedyForATopicID(t *testing.T) {
	type f = topicIDFile
	repairtest.Rows[f, planned.StepKind]{
		"a readable id is never replaced":       {f{valid: true, idKnown: true}, ""},
		"damaged":                               {f{damaged: true, idKnown: true}, planned.WriteTopicID},
		"the records would become a stray":      {f{missing: true, idKnown: true, assigned: true, hasRecords: true}, planned.WriteTopicID},
		"restored records would become a stray": {f{missing: true, idKnown: true, assigned: true, getsRecords: true}, planned.WriteTopicID},
		"an empty stray loses nothing":          {f{missing: true, idKnown: true, assigned: true}, ""},
		"ZooKeeper needs no id":                 {f{missing: true, idKnown: true, hasRecords: true}, ""},
		"a new directory":                       {f{missing: true, idKnown: true, newDirectory: true}, planned.WriteTopicID},
		"a new directory before Kafka 2.8":      {f{missing: true, newDirectory: true, zooKeeper: true}, ""},
		"ZooKeeper has the unknown id":          {f{damaged: true, zooKeeper: true}, planned.MoveAway},
		"the metadata log has a fixed id":       {f{damaged: true, metadataLog: true}, planned.MoveAway},
		"KRaft would make it a stray":           {f{damaged: true}, ""},
	}.Check(t, f.remedy)
}
