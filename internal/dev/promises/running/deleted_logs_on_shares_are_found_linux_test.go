package running

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

const closedOfOrders = "orders-1/00000000000000000132.log"

// say runs a command on the log dir, and returns its output with single spaces.
func (e *runningExample) say(args ...string) (exit int, said string) {
	var out bytes.Buffer
	exit = cmd.Run(e.Context(e.t.Context(), e.t), append(args, e.logDir), cmd.Streams{Out: &out, Err: &out})
	return exit, strings.Join(strings.Fields(out.String()), " ")
}

// A random log is deleted on a share, by the broker's machine or by another, beside a fault that would lead to a shutdown.
func TestAnOpenLogThatCannotBeOpenedIsDeleted(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel() // a check tries such a log again for a second
			random := rand.New(rand.NewPCG(seed, 0))
			e := exampleWithOpenLogs(t)
			logs, err := filepath.Glob(filepath.Join(e.logDir, "*/*.log"))
			filetest.Must(t, err)
			log := logs[random.IntN(len(logs))]
			if isMarked := random.IntN(2) == 0; isMarked {
				filetest.Must(t, os.Link(log, log+".link"))
				filetest.Must(t, os.Remove(log))
				filetest.Must(t, os.Rename(log+".link", log))
			}
			if random.IntN(2) == 0 {
				e.write("orders-0/00000000000000000000.index", "damaged!")
			}
			cause := []error{syscall.ENOENT, syscall.ESTALE, syscall.EINVAL}[seed%3]
			locktest.RefuseToOpen(t, log, cause)

			for _, command := range []string{"status", "sanity-check", "repair", "recovery"} {
				if exit, said := e.say(command); exit == outcome.Fine.ExitCode() || !strings.Contains(said, rescueIsNext) {
					t.Errorf("%s (%v): %s exits with %d: %s", log, cause, command, exit, said)
				}
			}
			keepIn := filepath.Join(t.TempDir(), "out")
			if exit, said := e.say("repair", "--apply", "--keep-in", keepIn); exit != outcome.Failed.ExitCode() || !strings.Contains(said, "don't stop the broker") {
				t.Errorf("%s (%v): the repair exits with %d: %s", log, cause, exit, said)
			}
			for _, flags := range [][]string{nil, {"--apply", "--keep-in", keepIn}} {
				exit, said := e.say(slices.Concat([]string{"repair", "--rescue"}, flags)...)
				if exit != outcome.Failed.ExitCode() || !strings.Contains(said, "with a consumer: "+filepath.Base(filepath.Dir(log))) || strings.Contains(said, "nothing to rescue") {
					t.Errorf("%s (%v): the rescue exits with %d: %s", log, cause, exit, said)
				}
			}
		})
	}
}

// From another container or machine, kafsck only sees a name that it can't open.
func TestALogThatCannotBeOpenedMayBeTheLastCopyOfAnUnseenBroker(t *testing.T) {
	for _, log := range []string{"orders-1/00000000000000000000.log", closedOfOrders, newestOfOrders + ".log"} {
		t.Run(log, func(t *testing.T) {
			t.Parallel()
			e := newRunningExample(t)
			e.write("orders-0/00000000000000000000.index", "damaged!")
			locktest.RefuseToOpen(t, filepath.Join(e.logDir, log), syscall.ENOENT)
			for _, command := range []string{"status", "sanity-check"} {
				if exit, said := e.say(command); !strings.Contains(said, rescueIsNext) {
					t.Errorf("%s exits with %d: %s", command, exit, said)
				}
			}
		})
	}
}

func TestALogThatKafsckMayNotOpenIsNotDeleted(t *testing.T) {
	for _, cause := range []error{syscall.EACCES, syscall.EIO, syscall.EMFILE} {
		e := exampleWithOpenLogs(t)
		locktest.RefuseToOpen(t, filepath.Join(e.logDir, closedOfOrders), cause)
		if exit, said := e.say("repair", "--rescue"); exit != outcome.Fine.ExitCode() || !strings.Contains(said, "nothing to rescue") {
			t.Errorf("%v: exit code %d: %s", cause, exit, said)
		}
	}
}

func TestTheRescueSavesWhatItCanReadAndStillFails(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		logDir := killedExample(t)
		stopBroker := holdWithLogs(t, logDir)
		readable := filepath.Join(logDir, "orders-0/00000000000000000128.log")
		want, err := os.ReadFile(readable)
		filetest.Must(t, err)
		filetest.Must(t, os.Remove(readable))
		locktest.RefuseToOpen(t, filepath.Join(logDir, closedOfOrders), syscall.ENOENT)
		locktest.RefuseToOpen(t, filepath.Join(logDir, newestOfOrders+".log"), syscall.ENOENT)

		var out bytes.Buffer
		operator := clock.WithSleep(t.Context(), func(time.Duration) { stopBroker() })
		args := []string{"repair", "--rescue", "--apply", "--keep-in", filepath.Join(t.TempDir(), "out"), "-f", format, logDir}
		exit := cmd.Run(operator, args, cmd.Streams{Out: &out, Err: &out})
		said := strings.Join(strings.Fields(out.String()), " ")
		advisesStop := strings.Contains(said, "now stop the broker") || strings.Contains(said, "rescue-ready")
		if exit != outcome.Failed.ExitCode() || advisesStop || strings.Count(said, "with a consumer: orders-1 from offset 132 on.") != 1 {
			t.Errorf("exit code %d: %s", exit, said)
		}
		if got, _ := os.ReadFile(readable); !bytes.Equal(got, want) {
			t.Errorf("the readable log has %d of %d bytes", len(got), len(want))
		}
	}
}
