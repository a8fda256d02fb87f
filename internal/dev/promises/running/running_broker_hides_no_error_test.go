package running

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
)

// This is the law about running brokers: a fault that is an error for a stopped broker is one beside a running broker
// too. running_broker_hides_no_error_long_test.go tries it on all inputs.

// onlyAtStartup are exceptions to the law. They say what a startup does with the files, and the running broker has
// passed its startup.
var onlyAtStartup = []finding.Code{finding.FileName, finding.LoadFails, finding.LogStartLost, finding.PartitionStray, finding.TopicIDMismatch}

// onlyRecoveryPoint is the other exception. Its only evidence is a recovery point, which a running broker writes once
// a minute, too seldom to confirm a loss.
const onlyRecoveryPoint = "records-missing/recovery point"

func TestARunningBrokerHidesNoError(t *testing.T) {
	checkRunningZoo(t, 15)
	checkRunningExample(t, 7)
}

func checkRunningZoo(t *testing.T, every int) {
	inputs := zoo.Inputs()
	for i := 0; i < len(inputs); i += every {
		if inputs[i].Name == onlyRecoveryPoint {
			continue
		}
		t.Run(inputs[i].Name, func(t *testing.T) {
			t.Parallel()
			checkBesideRunning(t, filetest.LogDirOf(t, inputs[i].Write(t)[0]))
		})
	}
}

// checkRunningExample harms the files of a real partition, whose high watermark is at its end.
func checkRunningExample(t *testing.T, every int) {
	files, err := fs.Glob(os.DirFS(killedExample(t)), "orders-1/0*")
	filetest.Must(t, err)
	type harm struct {
		name, file string
		apply      func(path string) error
	}
	harms := []harm{{"delete", "orders-1", os.RemoveAll}}
	for _, file := range files {
		harms = append(harms,
			harm{"delete", file, os.Remove},
			harm{"empty", file, func(path string) error { return os.Truncate(path, 0) }},
			harm{"cut", file, func(path string) error { return os.Truncate(path, 10) }},
		)
	}
	for i := 0; i < len(harms); i += every {
		t.Run(harms[i].name+" "+harms[i].file, func(t *testing.T) {
			t.Parallel()
			logDir := killedExample(t)
			filetest.Must(t, harms[i].apply(filepath.Join(logDir, harms[i].file)))
			checkBesideRunning(t, logDir)
		})
	}
}

// checkBesideRunning compares the errors of a broker that was killed with those of the same files while it runs.
func checkBesideRunning(t *testing.T, logDir string) {
	filetest.Must(t, os.RemoveAll(filepath.Join(logDir, ".kafka_cleanshutdown")))
	stopped := verdictOf(t, "sanity-check", logDir)
	statusCanCheck := verdictOf(t, "status", logDir).exit != 1 // not so for unreadable files, or a download from remote storage
	locktest.Hold(t, logDir)
	running := verdictWithin(cmdtest.BesideIdleBroker(t, logDir), t, "sanity-check", logDir)
	mustFail := false
	for fault, severity := range stopped.faults {
		if severity != "error" || slices.Contains(onlyAtStartup, fault.code) {
			continue
		}
		mustFail = true
		if running.faults[fault] != "error" {
			t.Errorf("the running broker hides %+v, and shows %v", fault, running.faults)
		}
	}
	if got := verdictWithin(cmdtest.BesideIdleBroker(t, logDir), t, "status", logDir); got.exit == 0 || mustFail && statusCanCheck && got.exit != 3 {
		t.Errorf("status exits with %d beside the running broker, and the faults are %v", got.exit, stopped.faults)
	}
}
