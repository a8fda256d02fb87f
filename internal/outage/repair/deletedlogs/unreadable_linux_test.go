package deletedlogs

import (
	"context"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// staleFile is a file that the NFS server has dropped.
type staleFile struct{ sourceFile }

func (staleFile) Stat() (fs.FileInfo, error)        { return nil, syscall.ESTALE }
func (staleFile) ReadAt([]byte, int64) (int, error) { return 0, syscall.ESTALE }

func TestALogThatBecomesUnreadableRevokesTheAdviceToStop(t *testing.T) {
	s := newScene(t)
	s.start()
	s.remove(newest)
	result := s.rescue(func() { locktest.RefuseToOpen(t, s.at(closed), syscall.ENOENT) }, func() { s.produce(newest, batch(101, 500)) })
	s.wantSaid("copied ", "stop", "consumer 1")
	s.wantCopy(newest, newest)
	if err := result.ErrOfUnreadable(); err == nil || !strings.HasSuffix(err.Error(), "t-0 from offset 0 to 99") {
		t.Errorf("the advice is %v", err)
	}
}

func TestALogThatTheServerDropsDuringTheRescue(t *testing.T) {
	for log, isSaved := range map[string]bool{closed: true, newest: false} {
		s := newScene(t)
		s.start()
		s.remove(log)
		r := s.newRescue()
		pauses := 0
		ctx := clock.WithSleep(context.Background(), func(time.Duration) {
			switch pauses++; pauses {
			case 1:
				r.logs[0].source.file = staleFile{r.logs[0].source.file}
			case 2 * roundsPerScan:
				s.exit()
			case 4 * roundsPerScan:
				t.Fatalf("%s: the rescue doesn't end, and has said %q", log, s.said)
			}
		})
		result, err := r.apply(ctx, s.at("out"), s)
		if isSaved && (err != nil || len(result.Logs) != 1 || result.LeavesDamage()) {
			t.Errorf("%s was copied in time, but the result is %+v (%v)", log, result, err)
		}
		if !isSaved && (err == nil || !strings.HasSuffix(err.Error(), "with a consumer: t-0 from offset 100 on")) {
			t.Errorf("%s may have grown, but the error is %v", log, err)
		}
	}
}

func TestRepeatedScansTryEveryPathAndForgetNone(t *testing.T) {
	const logs = 150
	s := newScene(t)
	nameOf := func(i int) string { return filepath.Join("data/t-1", batchtest.FileName(int64(i), ".log")) }
	for i := range logs {
		s.open(nameOf(i), nil)
	}
	s.start()
	open, err := logdir.ListOpenLogs(brokerlock.Process{PID: s.broker.Process.Pid})
	check(t, err)
	for i := 0; i < logs; i += 10 {
		locktest.RefuseToOpen(t, s.at(nameOf(i)), syscall.ENOENT)
	}
	for scan := 1; scan <= 6; scan++ {
		open, err = open.Relist()
		check(t, err)
		if hasAll := len(open.Deleted) == logs/10; hasAll != (scan >= 3) {
			t.Errorf("scan %d knows %d deleted logs", scan, len(open.Deleted))
		}
	}
}
