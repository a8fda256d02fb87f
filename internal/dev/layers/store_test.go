package layers

import "testing"

// What is opened beside the store has no rate limit, and isn't found in an archive.
func TestOnlyTheStoreMakesAnFS(t *testing.T) {
	found, _ := callsInLinked(t, map[string][]string{self + "/internal/logdir": {"NewFS", "Disk"}}, func(pkg, _ string) bool { return pkg == "internal/store" })
	for _, f := range found {
		t.Errorf("%s: take the FS of the store", f)
	}
}

func TestCommandsAndViewsReadNoFiles(t *testing.T) {
	reading := map[string][]string{
		self + "/internal/logdir":          {"Parse", "View", "ScanOptions", "File"},
		self + "/internal/broker/startup":  {"Load", "Partition", "Replay"},
		self + "/internal/statefile":       {"ReadFile"},
		self + "/internal/stream/readonly": {"Open"},
		self + "/recordbatch":              {"NewScanner", "Headers", "Decoder"},
		self + "/indexfile":                {"NewOffsetReader", "NewTimeReader", "NewTxnReader"},
		"os":                               {"Open", "ReadFile", "ReadDir"},
	}
	found, files := callsInLinked(t, reading, func(pkg, _ string) bool { return pkg != "cmd" && !within(pkg, "internal/ui") })
	for _, f := range found {
		t.Errorf("%s: the package of the answer reads, and returns values", f)
	}
	if files == 0 {
		t.Error("no source was looked at")
	}
}
