package statusview

import (
	"testing"

	"github.com/kafsck/kafsck/internal/status"
)

func TestRecordsThatSeveralReplicasHaveLostCountOnce(t *testing.T) {
	lostEnd := func(logDir, partition string, records int) status.ProblemObject {
		problem := lossIn(partition, records)
		problem.Path = logDir + "/" + partition
		problem.LostEnd = true
		return problem
	}
	problems := []status.ProblemObject{
		lostEnd("data1", "a-0", 30),
		lostEnd("data2", "a-0", 28),
		lostEnd("data1", "b-0", 5),
	}
	rows := newProblemTable(problems, 80, Options{}).rows
	if len(rows) != 1 || rows[0].stake != "35 records" {
		t.Errorf("got %+v, want one row with 35 records", rows)
	}
}
