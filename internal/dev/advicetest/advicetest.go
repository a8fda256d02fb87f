// Package advicetest divides the finding codes among the tests that carry out their advice, and fills in the commands
// of that advice. Each of those tests fails if it hasn't tried a code that it is responsible for, so no code can be left
// out.
package advicetest

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Fixture is what the advice of a code is tried on.
type Fixture uint8

// The fixtures.
const (
	Zoo     Fixture = iota // TestAdviceOfEachCodeWorks in sanity
	LogDirs                // TestAdviceForWholeBrokersWorks in package promises
	Kafka                  // TestRecommendedStepsHelp in package promises
)

var (
	// needKafka are the codes whose advice only a running broker can confirm.
	needKafka = []finding.Code{
		finding.ReplicaBehind, finding.ExpiredEarly, finding.OwnerMismatch, finding.FileName, finding.DiskFull,
	}
	// needLogDirs are the other codes outside AreaStart that the zoo can't show, or whose advice it can't follow.
	needLogDirs = []finding.Code{
		finding.ReplicaIncomplete, finding.ReplicaDiverged, finding.MetadataReference, finding.DirEmpty, finding.FileUnread,
		finding.IOError, finding.BatchDecompressLimit, finding.RecordsMissing, finding.RecordsUncertain, finding.RemoteIndexCached,
		finding.CleanerOffsetLeftBehind, finding.TransactionAbandoned, finding.UploadBlocked,
	}
)

// FixtureOf returns where the advice of a code is tried.
func FixtureOf(code finding.Code) Fixture {
	switch {
	case slices.Contains(needKafka, code):
		return Kafka
	case code.Area() == finding.AreaStart || slices.Contains(needLogDirs, code):
		return LogDirs
	}
	return Zoo
}

// Codes returns the codes whose advice is tried on a fixture.
func Codes(fixture Fixture) []finding.Code {
	return slices.DeleteFunc(slices.Clone(finding.Codes), func(code finding.Code) bool { return FixtureOf(code) != fixture })
}

// DirOf returns the directory that a finding is about, or that has its file.
func DirOf(f *finding.Finding) string {
	if isPartition(f.File) {
		return f.File
	}
	if info, err := os.Stat(f.File); err == nil && info.IsDir() {
		return f.File
	}
	return filepath.Dir(f.File)
}

// LogDirOf returns the log dir that a finding is about.
func LogDirOf(f *finding.Finding) string {
	dir := DirOf(f)
	if isPartition(dir) {
		return filepath.Dir(dir)
	}
	return dir
}

func isPartition(path string) bool {
	_, ok := logdir.ParsePartitionDir(filepath.Base(path))
	return ok
}

// Arguments returns the arguments of a command, as a user would type them for a finding. fill replaces the placeholders
// that don't follow from the finding, such as OUT, and returns other words unchanged.
func Arguments(call *finding.Call, f *finding.Finding, fill func(word string) string) (args []string) {
	places := map[finding.Place]string{finding.TheFile: f.File, finding.TheDir: DirOf(f), finding.TheLogDir: LogDirOf(f)}
	if call.Subcommand != "" {
		args = append(args, call.Subcommand)
	}
	for _, arg := range call.Args {
		word := fill(arg.Text)
		if arg.Place != finding.NoPlace {
			word = filepath.Join(places[arg.Place], word)
		}
		args = append(args, word)
	}
	return args
}
