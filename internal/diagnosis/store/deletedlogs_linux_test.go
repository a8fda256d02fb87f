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

func TestWhichDeletedLogsARunWouldHaveRead(t *testing.T) {
	newest := func(segments int) Change { return filter(logdir.Filter{Newest: segments}) }
	rows{
		{"it reads all logs", "ab|cd|ef|g", With{deleted("2.log")}, "[2]"},
		{"it reads only the newest segment", "ab|cd|ef|g", With{deleted("2.log"), newest(1)}, "[]"},
		{"it reads the newest three", "ab|cd|ef|g", With{deleted("2.log"), newest(3)}, "[2]"},
		{"the newest four are all", "ab|cd|ef|g", With{deleted("0.log"), newest(4)}, "[0]"},
		{"it needs the last offset of the log", "ab|cd|ef|g", With{deleted("2.log"), onlyOffset(3)}, "[2]"},
		{"it needs the offset after the log", "ab|cd|ef|g", With{deleted("2.log"), onlyOffset(4)}, "[]"},
		{"the active log may have any later offset", "ab|cd|ef|g", With{deleted("6.log"), onlyOffset(100)}, "[6]"},
	}.check(t, deletedLogs)
}

// The command has found out that its selection begins at offset 3.
func TestDeletedLogsBeforeASelectionDontCount(t *testing.T) {
	rows{
		{"the log ends with that offset", "ab|cd|e", With{deleted("2.log")}, "[2]"},
		{"it ends just before that offset", "ab|c|de", With{deleted("2.log")}, "[]"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		s.NeedsOnlyFrom(p, 3)
		return deletedLogs(s, p)
	})
}
