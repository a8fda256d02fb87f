package store_test

import (
	"fmt"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// deletedLogs returns the base offsets of the deleted logs of t-0 that the run would have read.
func deletedLogs(s *store.Store, p *logdir.Partition) string {
	var bases []int64
	for _, log := range s.SelectedDeletedLogs(p.LogDir().OpenLogs(), p.Path) {
		bases = append(bases, log.BaseOffset)
	}
	return fmt.Sprint(bases)
}

// deleted removes a log that a running broker has open.
func deleted(log string) Change { return With{RunningWith("t-0/*.log"), Remove(log)} }

// A running broker may hold the last copy of a deleted .log open. That only matters to a run that would have read the log, and not if
// --newest or a range of offsets excludes it. The result lists the base offsets of the deleted logs that matter.
func TestWhichDeletedLogsARunWouldHaveRead(t *testing.T) {
	newest := func(segments int) Change { return filter(logdir.Filter{Newest: segments}) }
	rows{
		{"the run reads all logs", "ab|cd|ef|g", With{deleted("2.log")}, "[2]"},
		{"the run reads only the newest segment", "ab|cd|ef|g", With{deleted("2.log"), newest(1)}, "[]"},
		{"the newest three segments include the deleted log", "ab|cd|ef|g", With{deleted("2.log"), newest(3)}, "[2]"},
		{"the newest four segments are the whole partition", "ab|cd|ef|g", With{deleted("0.log"), newest(4)}, "[0]"},
		{"the run needs the last offset of the deleted log", "ab|cd|ef|g", With{deleted("2.log"), onlyOffset(3)}, "[2]"},
		{"the run needs only the offset after the deleted log", "ab|cd|ef|g", With{deleted("2.log"), onlyOffset(4)}, "[]"},
		{"the active log may have any later offset", "ab|cd|ef|g", With{deleted("6.log"), onlyOffset(100)}, "[6]"},
	}.check(t, deletedLogs)
}

// A running broker still has the deleted 2.log open. The command has found out that it only needs the records from offset 3 on, so that
// log only matters if it reaches offset 3. The result lists the base offsets of the deleted logs that matter.
func TestDeletedLogsBeforeASelectionDontCount(t *testing.T) {
	rows{
		{"the deleted log ends with offset 3", "ab|cd|e", With{deleted("2.log")}, "[2]"},
		{"the deleted log ends with offset 2", "ab|c|de", With{deleted("2.log")}, "[]"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		s.NeedsOnlyFrom(p, 3)
		return deletedLogs(s, p)
	})
}
