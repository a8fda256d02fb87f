package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// input is a shape at one size.
type input struct {
	shape string
	n     int
}

func (in input) String() string { return fmt.Sprintf("%s-%d", in.shape, in.n) }

// arguments splits a command line. DIR is the log dir, PART its first partition, LOG that
// one's first log, LOGS all of its logs, PARTS all partitions, and OUT a new path. Among
// several brokers, DIR is the first and DIRS are all; DIGEST, LEADERS and SCHEMA are beside them.
func arguments(line, root, out string) (args []string) {
	dir := filepath.Join(root, "1")
	if _, err := os.Stat(dir); err != nil {
		dir = root
	}
	part := filepath.Join(dir, "t-0")
	patterns := map[string]string{
		"DIR": dir, "PART": part, "PARTS": filepath.Join(dir, "t-*"),
		"LOG": filepath.Join(part, batchtest.FileName(0, ".log")), "LOGS": filepath.Join(part, "*.log"),
		"DIRS": filepath.Join(root, "*", "meta.properties"), "DIGEST": filepath.Join(root, digestFile), "LEADERS": filepath.Join(root, leadersFile),
		"SCHEMA": filepath.Join(root, schemaFile),
	}
	for word := range strings.FieldsSeq(line) {
		pattern, ok := patterns[word]
		if !ok {
			args = append(args, strings.Replace(word, "OUT", out, 1))
			continue
		}
		paths, _ := filepath.Glob(pattern) // without a match, the command fails
		for _, path := range paths {
			args = append(args, strings.TrimSuffix(path, string(filepath.Separator)+"meta.properties"))
		}
	}
	return args
}

// prepare returns the arguments of a command line. One that changes its input gets a copy
// in scratch, of hard links: a repair never writes into a file.
func prepare(line, root, scratch string) ([]string, error) {
	out := filepath.Join(scratch, "out")
	if !strings.Contains(line, "--apply") {
		return arguments(line, root, out), nil
	}
	linked := filepath.Join(scratch, "in")
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		to := filepath.Join(linked, strings.TrimPrefix(path, root))
		switch {
		case err != nil:
			return err
		case e.IsDir():
			return os.Mkdir(to, 0o755)
		}
		return os.Link(path, to)
	})
	return arguments(line, linked, out), err
}

// The other programs.
const (
	cat   = "cat"
	franz = "franz-go"
	kafka = "kafka-dump-log.sh"
)

// scrub reads a whole log dir in one run, at full speed.
const scrub = "scrub DIR --bytes 1TB --rate-limit 100GB/s --state OUT"

// workloads are the rows of the first table.
var workloads = []struct {
	title string
	input
	lines []string
}{
	{"1 GB, 16 KiB batches", input{"plain", 1e9}, []string{cat + " LOG", "dump LOG", kafka + " --files LOG", "rebuild-index LOG", "sanity-check LOG", scrub, franz + " LOG",
		"dump --deep-iteration LOG", cat + " LOG > OUT", "dump --deep-iteration LOG > OUT", kafka + " --deep-iteration --files LOG", "salvage PART --out-dir OUT",
		"dump -J LOG"}},
	{"100 MB of Avro", input{"avro-events", 1e8}, []string{"sanity-check PART", "dump --grep " + plainWord + " --value-schema SCHEMA PART"}},
	{"200 MB, lz4", input{"lz4", 2e8}, []string{"sanity-check LOG", franz + " LOG"}},
	{"200 MB, zstd", input{"zstd", 2e8}, []string{"sanity-check LOG", franz + " LOG"}},
	{"a million one-record batches", input{"singles", 1e6}, []string{cat + " LOG", "sanity-check DIR", scrub, "dump LOG", "index PART",
		"lookup --offset 900000 PART", "lookup --verify --offset 900000 PART", "rebuild-index LOG", "salvage PART --out-dir OUT"}},
	{"the same in 40 segments", input{"forty", 1e6}, []string{"report DIR --out OUT.tar.gz"}},
	{"two million commits", input{"commits", 2e6}, []string{"groups DIR", "sanity-check DIR", "status --full DIR"}},
	{"100,000 commits past the end", input{"commits-past-end", 100}, []string{"groups DIR", "status DIR"}},
	{"a week of metadata", input{"metadata", 1.2e6}, []string{"status PART"}},
	{"100 partitions, killed", input{"killed", 100}, []string{"rebuild-index --all DIR"}},
	{"100,000 damages", input{"damages", 1e5}, []string{"lookup --no-index --offset 99999 PART", "index --simulate 4096 PART"}},
}

// onLogDirs has the commands that work on every log dir.
var onLogDirs = []string{
	"status --quick DIR", "status --full DIR", "sanity-check DIR", "recovery DIR", "repair DIR", "report DIR --out OUT.tar.gz",
	"dump DIR", "index DIR", "index --simulate 4096 DIR", "lookup --timestamp 1890000000000 PART",
	"transactions DIR", "cluster DIR", "compare PART PART", scrub, "usage DIR",
	"rebuild-index --all DIR", "rebuild-metadata DIR", "salvage DIR --out-dir OUT",
}

// onTroubles returns the commands for brokers that need a repair. given are the arguments
// of status and repair.
func onTroubles(given string) []string {
	return []string{
		"status --full -f json " + given, "repair " + given, "repair -f json " + given, "repair --apply --keep-in OUT " + given,
		"compare DIRS", "salvage DIR --out-dir OUT",
		"dump DIR", "index DIR", "sanity-check DIR", "lookup --timestamp 1890000000000 PART", "rebuild-index --all DIR",
	}
}

// growth is a way in which an input grows. It is measured at its size, and at a tenth of
// it; tests take the small size.
type growth struct {
	title string
	input
	small int
	lines []string
}

// ofLogDirs grow one log dir.
var ofLogDirs = []growth{
	{"partitions", input{"partitions", 500}, 30, onLogDirs},
	{"segments", input{"segments", 1000}, 60, onLogDirs},
	{"partitions as arguments", input{"partitions", 500}, 30, []string{
		"status PARTS", "sanity-check PARTS", "recovery PARTS", "transactions PARTS", "rebuild-index PARTS", "index PARTS"}},
	{"logs as arguments", input{"segments", 1000}, 60, []string{"sanity-check LOGS", "dump LOGS", "index LOGS", "rebuild-index LOGS"}},
	{"producer ids", input{"producers", 1e6}, 5000, onLogDirs},
	{"commits", input{"commits", 1e6}, 5000, []string{"groups DIR", "salvage DIR --out-dir OUT"}},
	{"damaged segments", input{"broken", 2000}, 80, onLogDirs},
	{"damages", input{"damages", 6e4}, 1000, onLogDirs},
}

// ofRepairs grow brokers that need a repair.
var ofRepairs = []growth{
	{"records, one bad batch", input{"bad-records", 2e5}, 2000, onTroubles("DIRS")},
	{"keys, cleaned differently", input{"bad-keys", 5e5}, 5000, onTroubles("DIRS")},
	{"tombstones, one bad batch", input{"bad-tombstones", 15e5}, 5000, onTroubles("DIRS")},
	{"transactions, one bad batch", input{"bad-transactions", 5e4}, 1000, onTroubles("DIRS")},
	{"producers, one bad batch", input{"bad-producers", 1e5}, 2000, onTroubles("DIRS")},
	{"segments, one bad batch", input{"bad-segments", 2000}, 50, onTroubles("DIRS")},
	{"partitions, each with a bad batch", input{"bad-partitions", 300}, 20, onTroubles("DIRS")},
	{"replicas, one bad batch", input{"bad-replicas", 30}, 20, onTroubles("DIRS")},
	{"damaged places in one replica", input{"holes", 1e4}, 1000, onTroubles("DIRS")},
	{"damaged places in all replicas", input{"losses", 1e4}, 2000, append(onTroubles("DIRS"), "repair --accept-loss t-0 DIRS")},
	// In a longer log, a marker's length with a flipped high bit ends at another batch by chance. A
	// scan checks those, until its fixed 16 MiB are spent. The small size stays below that step.
	{"markers lost in all replicas", input{"lost-markers", 1e4}, 200, append(onTroubles("DIRS"), "dump --committed PART")},
	{"decisions about transactions", input{"undecided", 1e4}, 200, onTroubles("DIRS")[:4]},
	{"leader epochs, one bad batch", input{"bad-epochs", 5e4}, 2000, onTroubles("DIRS")},
	{"headers in a damaged record", input{"bad-headers", 5e4}, 5000, onTroubles("DIRS")},
	{"lost segments", input{"lost-segments", 1000}, 50, onTroubles("DIRS")},
	{"findings about indexes", input{"bad-indexes", 2000}, 100, onTroubles("DIRS")},
	{"decisions to fetch", input{"to-fetch", 500}, 40, onTroubles("DIR DIGEST")},
	{"decisions about unseen replicas", input{"to-fetch", 500}, 40, onTroubles("DIR")[:4]},
	{"rows of `--leaders`", input{"described", 3e5}, 3000, onTroubles("--leaders LEADERS DIR")[:4]},
}

var growths = slices.Concat(ofLogDirs, ofRepairs)

// mostRatio is how much more ten times the input may cost.
const mostRatio = 13

// answered reports whether a command has done its work: a quick failure is no result.
func answered(in input, line string, code int) bool {
	damaged := in.shape == "damages" || in.shape == "broken" || troubles[in.shape] != nil
	refuses := damaged && strings.HasPrefix(line, "rebuild-index")
	// The answer may have been in one of the lost segments.
	needsEveryLog := strings.HasPrefix(line, "lookup") || strings.HasPrefix(line, "index --simulate")
	unsure := in.shape == "broken" && needsEveryLog
	if code == 1 {
		return refuses || unsure
	}
	return code == 0 || code == 3 || code == 4
}
