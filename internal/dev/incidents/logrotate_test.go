//go:build kafka && linux

package incidents

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// logrotate's copytruncate empties the logs of a busy broker, and one of them twice.
func TestRepairAfterCopyTruncate(t *testing.T) {
	accidents := []accident{
		{topic: "once", script: `cp $log $log.1 && : >$log`},
		{topic: "twice", script: `cp $log $log.2 && : >$log`},
		{topic: "olddir", script: `mkdir olddir-0/old && cp $log olddir-0/old && : >$log`},
	}
	p := &page{t: t, dir: t.TempDir()}
	s := newRescueScene(p, oracle.BrokerOpts{}, accidents, filepath.Join(p.dir, "data"))
	lost := s.lostAfter(accidents, func(producer *busyProducer) {
		s.signal(syscall.SIGSTOP)
		s.shell(`log=$(ls "$LOGDIR"/twice-0/*.log) && cp $log $log.1 && : >$log`, "LOGDIR="+s.logDir)
		s.signal(syscall.SIGCONT)
		producer.awaitEach(20)
		s.up.StopNode(0)

		repair := s.find(s.shell("kafsck status "+s.logDir), `next: (kafsck repair --apply --keep-in OUT \S+)`)
		s.shell(strings.Replace(repair, "OUT", "kept", 1))
		s.find(s.shell("kafsck status "+s.logDir), `start\? +(yes)`)
	})
	if lost > 0 {
		t.Errorf("the advice has lost %d records", lost)
	}
}
