package screens

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This is the law about several faults: every command begins with the same one, and says that it has the same effect.

var checkingCommands = []string{"status", "repair", "sanity-check", "rebuild-index"}

// placedFault is a fault in the log dir of a stopped broker, at a place that no other one has.
type placedFault struct {
	place       string
	isOfSegment bool // rebuild-index sees it
	apply       func(t *testing.T, logDir string)
}

func overwriteAt(file string, position int64, content string) func(*testing.T, string) {
	return func(t *testing.T, logDir string) {
		f, err := os.OpenFile(filepath.Join(logDir, file), os.O_WRONLY, 0)
		filetest.Must(t, err)
		_, err = f.WriteAt([]byte(content), position)
		filetest.Must(t, err, f.Close())
	}
}

// placedFaults has the worst first. Only one of those that stop startup may be drawn, because neither is worse.
var placedFaults = []placedFault{
	{"eight-0", false, func(t *testing.T, logDir string) {
		filetest.Must(t, os.Truncate(filepath.Join(logDir, "eight-0", "partition.metadata"), 0))
	}},
	{"txn-0", true, overwriteAt("txn-0/00000000000000000010.txnindex", 0, "\x00\x07")},
	{"many-0", true, func(t *testing.T, logDir string) {
		filetest.RemoveMatching(t, filepath.Join(logDir, "many-0"), "00000000000000000450.*")
	}},
	{"codec-none-0", true, overwriteAt("codec-none-0/00000000000000000000.log", 100, "\xff\xff\xff\xff\xff\xff")},
	{"full-index-0", true, overwriteAt("full-index-0/00000000000000000000.index", 6, "\x00\x07")},
	{"time-disorder-0", true, overwriteAt("time-disorder-0/00000000000000000000.timeindex", 8, "\x00\x01")},
}

func cleanBroker(t *testing.T) (logDir string) {
	logDir = filepath.Join(t.TempDir(), "data")
	filetest.Must(t, fixture.CopyTo(logDir, "kafka-4.4.0/closed"))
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
			for _, command := range checkingCommands {
				want := drawn[0]
				if command == "rebuild-index" && !want.isOfSegment {
					want = drawn[1]
				}
				if _, said := cmdtest.ExitAndOutput(t, command, logDir); anyPlace.FindString(said) != want.place {
					t.Errorf("%s doesn't begin with %s:\n%s", command, want.place, said)
				}
			}
		})
	}
}

// withBadCheckpoint returns a log dir at which startup fails, and which a repair fixes without a decision.
func withBadCheckpoint(t *testing.T) (logDir string) {
	logDir = cleanBroker(t)
	filetest.Must(t, os.WriteFile(filepath.Join(logDir, "cleaner-offset-checkpoint"), []byte("x"), 0o644))
	return logDir
}

// mustSayInOrder runs a command, and checks where its output first has each of some texts.
func mustSayInOrder(t *testing.T, command, logDir string, texts ...string) {
	t.Helper()
	_, said := cmdtest.ExitAndOutput(t, command, logDir)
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

func mustNotSay(t *testing.T, command, logDir string, texts ...string) {
	t.Helper()
	_, said := cmdtest.ExitAndOutput(t, command, logDir)
	for _, unwanted := range texts {
		if strings.Contains(said, unwanted) {
			t.Errorf("%s says %q:\n%s", command, unwanted, said)
		}
	}
}

func TestAMisnamedLogIsNamedAndFollowsTheRepairOfTheHeadline(t *testing.T) {
	t.Parallel()
	logDir := withBadCheckpoint(t)
	log := filepath.Join(logDir, "many-0", "00000000000000000900.log")
	filetest.Must(t, os.Rename(log, log+".bak"))
	for _, command := range []string{"status", "repair"} {
		mustSayInOrder(t, command, logDir, "cleaner-offset-checkpoint", "Step 1 of 2", "next: kafsck repair --apply", "Step 2 of 2", "900.log.bak to", "repeat this check")
		mustNotSay(t, command, logDir, "recommendation", "--accept-loss", "kafsck status")
	}

	cmdtest.ExitAndOutput(t, "repair --apply --keep-in "+cmdtest.NewPath, logDir)
	mustSayInOrder(t, "status", logDir, "900.log.bak", "next: rename")
	filetest.Must(t, os.Rename(log+".bak", log))
	if exit, said := cmdtest.ExitAndOutput(t, "status", logDir); exit != 0 {
		t.Errorf("the steps haven't helped:\n%s", said)
	}
}

func TestADeletedLogComesBeforeAFaultThatOnlyStopsTheNextStartup(t *testing.T) {
	t.Parallel()
	logDir := withBadCheckpoint(t)
	log := filepath.Join(logDir, "many-0", "00000000000000000900.log")
	locktest.Hold(t, logDir, log)
	filetest.Must(t, os.Remove(log))
	for _, command := range []string{"status", "repair", "sanity-check"} {
		mustSayInOrder(t, command, logDir, "many-0", "cleaner-offset-checkpoint", "next: kafsck repair --rescue")
	}
	if _, said := cmdtest.ExitAndOutput(t, "repair", logDir); !strings.Contains(said, " of many-0") {
		t.Errorf("the rescue doesn't name the partition:\n%s", said)
	}
}

func TestAnUnusableMetaPropertiesComesFirstAndSaysWhatItHides(t *testing.T) {
	t.Parallel()
	logDir := withBadCheckpoint(t)
	meta := filepath.Join(logDir, "meta.properties")
	content, err := os.ReadFile(meta)
	filetest.Must(t, err, os.Truncate(meta, 0), os.RemoveAll(filepath.Join(logDir, "codec-none-0")))
	mustSayInOrder(t, "status", logDir, "fail at meta.properties", "cleaner-offset-checkpoint", "whether partitions are missing", "next: correct meta.properties")
	mustSayInOrder(t, "status --json", logDir, "nothing shows which partitions belong there")
	mustSayInOrder(t, "repair", logDir, "meta.properties", "cleaner-offset-checkpoint", "can't fix meta.properties", "next: correct meta.properties")
	mustSayInOrder(t, "sanity-check", logDir, "meta.properties", "cleaner-offset-checkpoint")
	for _, command := range checkingCommands {
		mustSayInOrder(t, command, logDir, "whether partitions are missing, such as codec-none-0")
	}

	filetest.Must(t, os.WriteFile(meta, content, 0o644))
	for _, command := range checkingCommands {
		mustSayInOrder(t, command, logDir, "codec-none-0")
		mustNotSay(t, command, logDir, "whether partitions")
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
				_, said := cmdtest.ExitAndOutput(t, command, logDir)
				if strings.Contains(said, "consumers") || !strings.Contains(said, effect) {
					t.Errorf("%s: want %q, and no consumers:\n%s", command, effect, said)
				}
			}
		})
	}
}

func TestNoKindOfDamageGivesAnInternalLogConsumers(t *testing.T) {
	for name, damage := range map[string]func(log []byte) []byte{
		"a torn end": func(log []byte) []byte { return log[:len(log)-9] },
		"a zero end": func(log []byte) []byte { return append(log, make([]byte, 200)...) },
		"a bad codec": func(log []byte) []byte {
			const sizeField, afterSizeField, codecByte = 8, 12, 22
			log[codecByte] |= 7
			batchtest.FixCRC(log[:afterSizeField+binary.BigEndian.Uint32(log[sizeField:])])
			return log
		},
	} {
		for _, partition := range []string{"__consumer_offsets-0", "__share_group_state-0", "__transaction_state-1", "__cluster_metadata-0"} {
			t.Run(name+" in "+partition, func(t *testing.T) {
				t.Parallel()
				logDir := cleanBroker(t)
				rewrite(t, filepath.Join(logDir, partition, "00000000000000000000.log"), damage)
				for _, command := range append([]string{"sanity-check --json", "recovery"}, checkingCommands...) {
					_, said := cmdtest.ExitAndOutput(t, command, logDir)
					said = strings.ReplaceAll(said, "read_committed consumers", "") // txn-0 has an open transaction
					if line := regexp.MustCompile(`.*\bconsumers\b.*`).FindString(said); line != "" {
						t.Errorf("%s says: %s", command, line)
					}
				}
			})
		}
	}
}

func rewrite(t *testing.T, path string, change func([]byte) []byte) {
	content, err := os.ReadFile(path)
	filetest.Must(t, err)
	filetest.Must(t, os.WriteFile(path, change(content), 0o644))
}

// afterCrash returns a log dir in which the first ordinary partition ends inside a batch, as a crash leaves it.
func afterCrash(t *testing.T) (logDir string) {
	logDir = cleanBroker(t)
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
	rewrite(t, filepath.Join(logDir, "append-time-0", "00000000000000000000.log"), func(log []byte) []byte { return log[:len(log)-9] })
	rewrite(t, filepath.Join(logDir, "recovery-point-offset-checkpoint"), func(checkpoint []byte) []byte {
		return regexp.MustCompile(`append-time 0 \d+`).ReplaceAll(checkpoint, []byte("append-time 0 0"))
	})
	return logDir
}

func TestNoCommandCallsALostEndNormalBeforeOtherDamage(t *testing.T) {
	t.Parallel()
	logDir := afterCrash(t)
	overwriteAt("many-0/00000000000000000450.log", 100, "\xff\xff\xff")(t, logDir)
	for _, command := range []string{"dump", "index", "sanity-check", "rebuild-index"} {
		_, said := cmdtest.ExitAndOutput(t, command, logDir)
		_, afterReassurance, _ := strings.Cut(said, "which is normal for a power cut")
		if !strings.Contains(afterReassurance, "This applies to append-time-0") || strings.Contains(afterReassurance, "batch-crc-mismatch:") {
			t.Errorf("%s doesn't end with the reassurance, or doesn't say what it is about:\n%s", command, said[max(0, len(said)-3000):])
		}
	}
}

func TestACrashIsOnlyGivenAsTheCauseOfLostEnds(t *testing.T) {
	t.Parallel()
	logDir := afterCrash(t)
	mustSayInOrder(t, "status", logDir, "cause   a power cut")
	filetest.Must(t, os.RemoveAll(filepath.Join(logDir, "codec-none-0")))
	mustSayInOrder(t, "status", logDir, "the incomplete end of append-time-0 may come from a power cut")
	mustNotSay(t, "status", logDir, "cause   a power cut")
}

func TestTheRescueComesFirstAndExplainsACompressedLog(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	filetest.RemoveMatching(t, filepath.Join(logDir, "many-0"), "00000000000000000450.*") // a larger loss, which no rescue undoes
	log := filepath.Join(logDir, "full-index-0", "00000000000000000016.log")
	locktest.Hold(t, logDir, log)
	filetest.Must(t, os.WriteFile(log+".gz", []byte("\x1f\x8b\x08"), 0o644), os.Remove(log))
	for _, command := range checkingCommands {
		mustSayInOrder(t, command, logDir, "016.log.gz has deleted the original log", "next: kafsck repair --rescue")
	}
	for _, command := range []string{"status", "repair", "sanity-check"} {
		mustSayInOrder(t, command, logDir, "full-index-0", "many-0")
	}
	mustNotSay(t, "rebuild-index", logDir, "the broker still uses") // that would be the same loss again
}

func TestAcceptingALossIsCalledTheLastResort(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	filetest.Must(t, os.RemoveAll(filepath.Join(logDir, "codec-none-0")))
	overwriteAt("many-0/00000000000000000450.log", 100, "\xff\xff\xff")(t, logDir)
	for _, command := range []string{"status", "repair"} {
		mustSayInOrder(t, command, logDir, "(A) If you have a backup", "--from BACKUP", "(B) Last resort", "--accept-loss codec-none-0")
		mustNotSay(t, command, logDir, "add --from DIR")
	}
}

func TestStatusAndRepairAgreeOnWhenToRebuildTheMetadata(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	log := filepath.Join(logDir, "many-0", "00000000000000000900.log")
	filetest.Must(t, os.Rename(log, log+".bak"))
	overwriteAt("__cluster_metadata-0/00000000000000000000.log", 1024, strings.Repeat("\x00", 512))(t, logDir)
	for _, command := range []string{"status", "repair"} {
		mustSayInOrder(t, command, logDir, "next: kafsck rebuild-metadata")
		mustNotSay(t, command, logDir, "recommendation")
	}

	filetest.Must(t, os.WriteFile(filepath.Join(logDir, "cleaner-offset-checkpoint"), []byte("x"), 0o644))
	for _, command := range []string{"status", "repair"} {
		mustSayInOrder(t, command, logDir, "metadata is at risk", "Step 1 of 2", "next: kafsck repair --apply", "Step 2 of 2", "Don't start", "doesn't fix __cluster_metadata-0")
		mustNotSay(t, command, logDir, "kafsck rebuild-metadata", "repeat this check")
	}
	cmdtest.ExitAndOutput(t, "repair --apply --keep-in "+cmdtest.NewPath, logDir)
	mustSayInOrder(t, "status", logDir, "next: kafsck rebuild-metadata")
}

func TestALostPartitionIsRestoredBeforeTheMetadataIsRebuiltFromIt(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	filetest.Must(t, os.RemoveAll(filepath.Join(logDir, "many-0")))
	overwriteAt("__cluster_metadata-0/00000000000000000000.log", 0, strings.Repeat("\x00", 4096))(t, logDir)
	mustSayInOrder(t, "status", logDir, "The metadata must be rebuilt from the other logs", "(A) If you have a backup", "next: kafsck repair")
	mustSayInOrder(t, "repair", logDir, "(A) If you have a backup", "--from BACKUP", "next: kafsck repair", "Step 2 of 2", "doesn't fix __cluster_metadata-0")
	mustNotSay(t, "repair", logDir, "kafsck rebuild-metadata")
}

func TestAYesBesideARunningBrokerSaysWhichOneMayStart(t *testing.T) {
	t.Parallel()
	stopped, running := cleanBroker(t), cleanBroker(t)
	rewrite(t, filepath.Join(running, "meta.properties"), func(meta []byte) []byte {
		return []byte(strings.NewReplacer("node.id=1", "node.id=2", "directory.id=C", "directory.id=D").Replace(string(meta)))
	})
	locktest.Hold(t, running)
	_, said := cmdtest.ExitAndOutput(t, "status", stopped, running)
	if !strings.Contains(said, "yes, but only broker 1") || !strings.Contains(said, "Already running: broker 2") {
		t.Errorf("the answer doesn't name the brokers:\n%s", said)
	}
}

func TestOnlyTheRescueSaysWhenToStopTheBroker(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
	for _, partition := range []string{"__consumer_offsets-0", "__cluster_metadata-0"} {
		overwriteAt(partition+"/00000000000000000000.log", 600, "\xff\xff\xff")(t, logDir)
	}
	log := filepath.Join(logDir, "many-0", "00000000000000000900.log")
	locktest.Hold(t, logDir, log)
	for _, command := range []string{"status", "repair"} {
		mustSayInOrder(t, command, logDir, "metadata is at risk", "next: stop the broker cleanly", "Don't restart it")
	}
	mustSayInOrder(t, "status", logDir, "Only stop it cleanly", "without a repair, ")

	filetest.Must(t, os.Remove(log))
	for _, command := range []string{"status", "repair"} {
		mustSayInOrder(t, command, logDir, "don't stop the broker", "if started", "next: kafsck repair --rescue")
		mustNotSay(t, command, logDir, "cleanly")
	}

	if runtime.GOOS == "linux" { // other systems don't show what the broker has open
		filetest.Must(t, os.RemoveAll(filepath.Dir(log)))
		mustNotSay(t, "rebuild-index", logDir, "may just have deleted")
	}
}

func TestARepairThatLeavesAllToStartupHasANextStep(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	filetest.RemoveMatching(t, filepath.Join(logDir, "many-0"), "*.index")
	config := filepath.Join(t.TempDir(), "server.properties")
	filetest.Must(t, os.WriteFile(config, []byte("node.id=1\nlog.retention.ms=1\nlog.dirs="+filepath.ToSlash(logDir)+"\n"), 0o644))
	for _, command := range []string{"repair", "repair --config " + config} {
		mustSayInOrder(t, command, logDir, "nothing to repair", "next: kafsck status")
	}
}

func TestRebuildIndexAndSanityCheckAgreeOnWhetherTheBrokerStarts(t *testing.T) {
	partitions := []string{"__consumer_offsets-0", "__transaction_state-1", "compacted-0", "txn-0"}
	for seed := range fixture.Seeds(t, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			dice := rand.New(rand.NewPCG(seed, 0))
			logDir := cleanBroker(t)
			partition := filepath.Join(logDir, partitions[seed%uint64(len(partitions))])
			logs, err := filepath.Glob(filepath.Join(partition, "*.log"))
			filetest.Must(t, err)
			rewrite(t, logs[len(logs)-1], func(log []byte) []byte {
				from := dice.IntN(len(log)/2 + 1)
				clear(log[from : from+len(log)/4])
				return log
			})
			const fails = "the broker does not start"
			_, checked := cmdtest.ExitAndOutput(t, "sanity-check --json", partition)
			_, rebuilt := cmdtest.ExitAndOutput(t, "rebuild-index --json", partition)
			if strings.Contains(checked, fails) != strings.Contains(rebuilt, fails) {
				t.Errorf("only one says %q:\n%s\n%s", fails, checked, rebuilt)
			}
		})
	}
}

func TestADryRunHasNoNoteOnNewFilesThatItDoesNotAdvise(t *testing.T) {
	t.Parallel()
	logDir := cleanBroker(t)
	filetest.Must(t, os.WriteFile(filepath.Join(logDir, "log-start-offset-checkpoint"), []byte("0\n1\ntxn 0 12\n"), 0o644))
	mustNotSay(t, "rebuild-index", logDir, "the new .txnindex")
	filetest.Must(t, os.Remove(filepath.Join(logDir, "txn-0", "00000000000000000010.txnindex")))
	mustSayInOrder(t, "rebuild-index", logDir, "the new .txnindex")
}
