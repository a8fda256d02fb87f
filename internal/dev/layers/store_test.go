package layers

import (
	"slices"
	"strings"
	"testing"
)

// What is opened beside the store has no rate limit, and isn't found in an archive. Package
// place reads nothing through it: it only checks the place where it writes, and whether the sources are still there.
func TestOnlyTheStoreMakesAnFS(t *testing.T) {
	allowed := func(pkg, file string) bool {
		return pkg == "internal/diagnosis/store" || pkg+"/"+file == "internal/disk/place/check.go"
	}
	found, _ := callsInLinked(t, map[string][]string{self + "/internal/disk/logdir": {"NewFS", "Disk"}}, allowed)
	for _, f := range found {
		t.Errorf("%s: take the FS of the store", f)
	}
}

// The exceptions read kafsck's own files, and copy the old file before it is replaced.
func TestLogsAreReadThroughTheFS(t *testing.T) {
	direct := map[string][]string{self + "/internal/base/stream/readonly": {"Open"}, self + "/internal/disk/statefile": {"ReadFile"}}
	allowed := []string{"disk/logdir/fs.go", "disk/statefile/read.go", "inspect/bundle/open.go", "diagnosis/replicas/digest/file.go", "disk/place/source.go"}
	found, _ := callsInLinked(t, direct, func(pkg, file string) bool {
		return slices.Contains(allowed, strings.TrimPrefix(pkg, "internal/")+"/"+file)
	})
	for _, f := range found {
		t.Errorf("%s: this read ignores --rate-limit", f)
	}
}

func TestCommandsAndViewsReadNoFiles(t *testing.T) {
	reading := map[string][]string{
		self + "/internal/disk/logdir":          {"Parse", "View", "ScanOptions", "File"},
		self + "/internal/kafka/broker/startup": {"Load", "Partition", "Replay"},
		self + "/internal/disk/statefile":       {"ReadFile"},
		self + "/internal/base/stream/readonly": {"Open"},
		self + "/recordbatch":                   {"NewScanner", "Headers", "Decoder"},
		self + "/indexfile":                     {"NewOffsetReader", "NewTimeReader", "NewTxnReader"},
		"os":                                    {"Open", "ReadFile", "ReadDir"},
	}
	found, files := callsInLinked(t, reading, func(pkg, _ string) bool { return pkg != "cmd" && !within(pkg, "internal/ui") })
	for _, f := range found {
		t.Errorf("%s: the package of the answer reads, and returns values", f)
	}
	if files == 0 {
		t.Error("no source was looked at")
	}
}

// All findings exist before the plan.
func TestRepairMakesNoFinding(t *testing.T) {
	making := map[string][]string{self + "/internal/finding": {"At"}, self + "/internal/outage/status": {"NewProblem"}}
	found, _ := callsInLinked(t, making, func(pkg, _ string) bool { return !within(pkg, "internal/outage/repair") })
	for _, f := range found {
		t.Errorf("%s: packages facts and survey find the problems", f)
	}
}
