package cmd_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
)

// This is the law about several faults: every command begins with the same one, and says that it has the same effect.

// placedFault is a fault in the log dir of a stopped broker, at a place that no other one has.
type placedFault struct {
	place       string
	isOfSegment bool // rebuild-index sees it
	apply       func(t *testing.T, logDir string)
}

func overwriteAt(file string, position int64, content string) func(*testing.T, string) {
	return func(t *testing.T, logDir string) {
		f, err := os.OpenFile(filepath.Join(logDir, file), os.O_WRONLY, 0)
		must(t, err)
		_, err = f.WriteAt([]byte(content), position)
		must(t, err, f.Close())
	}
}

// placedFaults has the worst first. Only one of those that stop startup may be drawn, because neither is worse.
var placedFaults = []placedFault{
	{"eight-0", false, func(t *testing.T, logDir string) {
		must(t, os.Truncate(filepath.Join(logDir, "eight-0", "partition.metadata"), 0))
	}},
	{"txn-0", true, overwriteAt("txn-0/00000000000000000010.txnindex", 0, "\x00\x07")},
	{"many-0", true, func(t *testing.T, logDir string) {
		removeMatching(t, filepath.Join(logDir, "many-0"), "00000000000000000450.*")
	}},
	{"codec-none-0", true, overwriteAt("codec-none-0/00000000000000000000.log", 100, "\xff\xff\xff\xff\xff\xff")},
	{"full-index-0", true, overwriteAt("full-index-0/00000000000000000000.index", 6, "\x00\x07")},
	{"time-disorder-0", true, overwriteAt("time-disorder-0/00000000000000000000.timeindex", 8, "\x00\x01")},
}

func cleanBroker(t *testing.T) (logDir string) {
	logDir = filepath.Join(t.TempDir(), "data")
	must(t, fixture.CopyTo(logDir, "kafka-4.4.0/closed"))
	return logDir
}

func TestEveryCommandBeginsWithTheWorstFault(t *testing.T) {
	var places []string
	for _, fault := range placedFaults {
		places = append(places, fault.place)
	}
	anyPlace := regexp.MustCompile(strings.Join(places, "|"))
	for seed := range fixture.Seeds(t, 10) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			dice := rand.New(rand.NewPCG(seed, 0))
			logDir := cleanBroker(t)
			var drawn []placedFault
			for i, fault := range placedFaults {
				isSecondFailure := i == 1 && len(drawn) > 0
				if isLast := i == len(placedFaults)-1; isLast || !isSecondFailure && dice.IntN(3) == 0 {
					fault.apply(t, logDir)
					drawn = append(drawn, fault)
				}
			}
			for _, command := range []string{"status", "repair", "sanity-check", "rebuild-index"} {
				want := drawn[0]
				if command == "rebuild-index" && !want.isOfSegment {
					want = drawn[1]
				}
				if _, said := exitAndOutput(t, command, logDir); anyPlace.FindString(said) != want.place {
					t.Errorf("%s doesn't begin with %s:\n%s", command, want.place, said)
				}
			}
		})
	}
}

// withBadCheckpoint returns a log dir at which startup fails, and which a repair fixes without a decision.
func withBadCheckpoint(t *testing.T) (logDir string) {
	logDir = cleanBroker(t)
	must(t, os.WriteFile(filepath.Join(logDir, "cleaner-offset-checkpoint"), []byte("x"), 0o644))
	return logDir
}

// mustSayInOrder runs a command, and checks where its output first has each of some texts.
func mustSayInOrder(t *testing.T, command, logDir string, texts ...string) {
	t.Helper()
	_, said := exitAndOutput(t, command, logDir)
	said = strings.ReplaceAll(said, logDir+string(filepath.Separator), "")
	previous := -1
	for _, want := range texts {
		at := strings.Index(said, want)
		if at <= previous {
			t.Errorf("%s: %q is missing, or comes too early:\n%s", command, want, said)
			return
		}
		previous = at
	}
}

func TestAMisnamedLogIsNamedAndFollowsTheRepairOfTheHeadline(t *testing.T) {
	t.Parallel()
	logDir := withBadCheckpoint(t)
	log := filepath.Join(logDir, "many-0", "00000000000000000900.log")
	must(t, os.Rename(log, log+".bak"))
	mustSayInOrder(t, "status", logDir, "startup would fail at cleaner-offset-checkpoint", "doesn't fix many-0", "900.log.bak", "next: kafsck repair --apply")
	mustSayInOrder(t, "repair", logDir, "recommendation: apply the plan, and then rename the segment", "next: kafsck repair --apply")

	exitAndOutput(t, "repair --apply --keep-in "+newPath, logDir)
	mustSayInOrder(t, "status", logDir, "900.log.bak", "next: rename")
	must(t, os.Rename(log+".bak", log))
	if exit, said := exitAndOutput(t, "status", logDir); exit != 0 {
		t.Errorf("the steps haven't helped:\n%s", said)
	}
}

func TestADeletedLogComesBeforeAFaultThatOnlyStopsTheNextStartup(t *testing.T) {
	t.Parallel()
	logDir := withBadCheckpoint(t)
	log := filepath.Join(logDir, "many-0", "00000000000000000900.log")
	locktest.Hold(t, logDir, log)
	must(t, os.Remove(log))
	for _, command := range []string{"status", "repair", "sanity-check"} {
		mustSayInOrder(t, command, logDir, "many-0", "cleaner-offset-checkpoint", "next: kafsck repair --rescue")
	}
	if _, said := exitAndOutput(t, "repair", logDir); !strings.Contains(said, " of many-0") {
		t.Errorf("the rescue doesn't name the partition:\n%s", said)
	}
}

func TestAnUnusableMetaPropertiesComesFirstAndSaysWhatItHides(t *testing.T) {
	t.Parallel()
	logDir := withBadCheckpoint(t)
	meta := filepath.Join(logDir, "meta.properties")
	content, err := os.ReadFile(meta)
	must(t, err, os.Truncate(meta, 0), os.RemoveAll(filepath.Join(logDir, "codec-none-0")))
	mustSayInOrder(t, "status", logDir, "fail at meta.properties", "cleaner-offset-checkpoint", "whether partitions are missing", "next: correct meta.properties")
	mustSayInOrder(t, "status --json", logDir, "nothing shows which partitions belong there")
	mustSayInOrder(t, "repair", logDir, "meta.properties", "cleaner-offset-checkpoint", "can't fix meta.properties", "next: correct meta.properties")
	mustSayInOrder(t, "sanity-check", logDir, "meta.properties", "cleaner-offset-checkpoint")

	must(t, os.WriteFile(meta, content, 0o644))
	if _, said := exitAndOutput(t, "status", logDir); !strings.Contains(said, "codec-none-0") || strings.Contains(said, "whether partitions") {
		t.Errorf("the missing partition is still hidden:\n%s", said)
	}
}

func TestNoCommandGivesAnInternalLogConsumers(t *testing.T) {
	for partition, effect := range map[string]string{
		"__consumer_offsets-0":  "state may be wrong",
		"__transaction_state-1": "state may be wrong",
		"__cluster_metadata-0":  "metadata",
	} {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			logDir := cleanBroker(t)
			const checksumOfFirstBatch = 17
			overwriteAt(partition+"/00000000000000000000.log", checksumOfFirstBatch, "\x01\x02\x03\x04")(t, logDir)
			for _, command := range []string{"status", "repair", "sanity-check"} {
				_, said := exitAndOutput(t, command, logDir)
				if strings.Contains(said, "consumers") || !strings.Contains(said, effect) {
					t.Errorf("%s: want %q, and no consumers:\n%s", command, effect, said)
				}
			}
		})
	}
}
