//go:build kafka

package histories

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/finding"
)

const (
	restartSeeds         = 10
	mishapsPerHistory    = 8
	failedAppends        = 2 // of those mishaps
	mostRepairs          = 8
	cleanShutdownMarker  = ".kafka_cleanshutdown"
	loneBrokerProperties = "broker.id=1\nzookeeper.connect=localhost:2181\nlog.retention.ms=-1\noffsets.topic.num.partitions=1\nlog.dirs=%s\n"
)

// restarter is a Kafka release that writes histories, and loads their partitions again.
type restarter interface {
	author
	Restart(dir string, stopped oracle.Stopped) *oracle.Restarted
}

func TestRepairIsNeverWorseThanARestart(t *testing.T) {
	t.Run("3.9.1", func(t *testing.T) { tryRestarts(t, oracle.Earlier(t, "3.9.1")) })
	t.Run(oracle.DefaultKafkaVersion, func(t *testing.T) {
		if oracle.KafkaVersion() != oracle.DefaultKafkaVersion {
			t.Skip("Kafka " + oracle.KafkaVersion() + " doesn't write histories")
		}
		tryRestarts(t, oracle.Open(t))
	})
}

func tryRestarts(t *testing.T, kafka restarter) {
	var compared oracle.Restarted // collects the results of all plain restarts
	var goneBatches, skippingGroups int
	defer func() {
		if min(goneBatches, skippingGroups) == 0 && !t.Failed() {
			t.Errorf("too little had to be announced: %d batches and %d groups", goneBatches, skippingGroups)
		}
		for _, offsets := range [][]int64{compared.Committed, compared.FoundByTime, compared.Expired, compared.Cleaned} {
			if len(offsets) == 0 && !t.Failed() {
				t.Errorf("a part of the law was never tried: %+v", compared)
			}
		}
	}()
	for seed := range fixture.Seeds(t, restartSeeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			dice := rand.New(rand.NewPCG(seed, 1))
			partitions := suitablePartitions(t, kafka.History(t.TempDir(), seed).Clean)
			if len(partitions) == 0 {
				t.Skip("no replica of this history is suitable")
			}
			for round := range mishapsPerHistory + len(purges) {
				b := newLoneBroker(t, pick(dice, partitions))
				var purged string
				if round >= mishapsPerHistory {
					purged = b.deleteRecords(dice, purges[round-mishapsPerHistory])
				}
				undamaged := b.restart(kafka)
				commit := undamaged.Start + dice.Int64N(undamaged.End-undamaged.Start+1)
				b.commit(commit)
				acknowledged := b.intactBatches()
				suffer := b.suffer
				if round < failedAppends {
					suffer = b.failAppends
				}
				mishap := suffer(dice) + b.mayCrash(dice) + purged
				intact := b.intactBatches()
				plan := b.run("repair")
				plain := b.restart(kafka)
				compared.Committed = append(compared.Committed, plain.Committed...)
				compared.FoundByTime = append(compared.FoundByTime, plain.FoundByTime...)
				compared.Expired = append(compared.Expired, plain.Expired...)
				compared.Cleaned = append(compared.Cleaned, plain.Cleaned...)
				if said := b.followKafsck(undamaged); said != "" {
					t.Fatalf("%s: status never says yes: %s", mishap, said)
				}
				repaired := b.restart(kafka)
				for _, fault := range worseThan(plain, repaired, undamaged) {
					t.Errorf("%s: %s", mishap, fault)
				}
				for _, fault := range deletedRecordsIn(plan, repaired, undamaged) {
					t.Errorf("%s: %s", mishap, fault)
				}
				gone := without(intact, b.intactBatches())
				goneBatches += len(gone)
				if records := unannouncedRecords(plan, gone); records > 0 {
					t.Errorf("%s: %d intact records of %v are gone without notice:\n%s", mishap, records, gone, plan)
				}
				if lost := without(acknowledged, b.intactBatches()); round < failedAppends && lost != nil {
					t.Errorf("%s: the acknowledged batches %v are gone", mishap, lost)
				}
				if skipsRecords(commit, repaired) {
					skippingGroups++
					if screen := b.run("status"); !strings.Contains(screen, laggingGroup) {
						t.Errorf("%s: the group at offset %d skips records without notice:\n%s", mishap, commit, screen)
					}
				}
			}
		})
	}
}

// suitablePartitions returns those with several segments. It leaves out the followers whose .txnindex Kafka itself has
// written wrongly, because their consumers get aborted records even without damage.
func suitablePartitions(t *testing.T, logDir string) []string {
	findings := findingsIn(t, logDir)
	return slices.DeleteFunc(glob(t, logDir, "*-0"), func(partition string) bool {
		spoilsAborts := func(r reported) bool {
			return r.Code == finding.TxnIndexMismatch && r.concerns(filepath.Base(partition))
		}
		return len(filledLogs(t, partition)) < 2 || slices.ContainsFunc(findings, spoilsAborts)
	})
}

// worseThan returns the ways in which a repaired partition is worse than after a plain restart.
func worseThan(plain, repaired, undamaged *oracle.Restarted) (faults []string) {
	if repaired.Failure != "" {
		return []string{"Kafka can't load the repaired partition: " + repaired.Failure}
	}
	// Only what also holds for the undamaged partition counts, because a restart may, for example, reveal aborted records.
	require := func(what string, afterRestart, original, afterRepair []int64) {
		if lacking := without(afterRestart, without(afterRestart, original), afterRepair); lacking != nil {
			faults = append(faults, fmt.Sprintf("only after a plain restart, %s %v", what, lacking))
		}
	}
	require("a consumer gets", plain.Read, undamaged.Read, repaired.Read)
	require("a read_committed consumer gets", plain.Committed, undamaged.Committed, repaired.Committed)
	require("a lookup by time finds", plain.FoundByTime, undamaged.FoundByTime, repaired.FoundByTime)
	require("retention deletes", plain.Expired, undamaged.Expired, repaired.Expired)
	require("the cleaner gets through", plain.Cleaned, undamaged.Cleaned, repaired.Cleaned)
	aborted := without(undamaged.Read, undamaged.Committed)
	aborted = slices.DeleteFunc(aborted, func(offset int64) bool { return offset >= undamaged.StableEnd })
	require("a read_committed consumer drops the aborted", without(plain.Read, plain.Committed), aborted, without(repaired.Read, repaired.Committed))
	if repaired.End < min(plain.End, undamaged.End) {
		faults = append(faults, fmt.Sprintf("the log ends at %d instead of %d", repaired.End, plain.End))
	}
	// A consumer that is below the log start is reset, and may then skip all records.
	if len(plain.Read) > 0 && repaired.Start > plain.Start {
		faults = append(faults, fmt.Sprintf("the log begins at %d instead of %d", repaired.Start, plain.Start))
	}
	return faults
}

// without returns the elements that none of the other lists has, or nil.
func without[T comparable](list []T, others ...[]T) (rest []T) {
	excluded := slices.Concat(others...)
	for _, element := range list {
		if !slices.Contains(excluded, element) {
			rest = append(rest, element)
		}
	}
	return rest
}

// loneBroker is a stopped ZooKeeper broker with one partition.
type loneBroker struct {
	*testing.T
	home, logDir, partition string
}

func newLoneBroker(t *testing.T, source string) loneBroker {
	b := loneBroker{T: t, home: t.TempDir()}
	b.logDir = filepath.Join(b.home, "data")
	b.partition = copyInto(t, b.logDir, source)
	write := func(path, content string) { must(t, os.WriteFile(path, []byte(content), 0o644)) }
	write(filepath.Join(b.home, "server.properties"), fmt.Sprintf(loneBrokerProperties, b.logDir))
	write(filepath.Join(b.logDir, "meta.properties"), "version=0\nbroker.id=1\n")
	write(filepath.Join(b.logDir, cleanShutdownMarker), "")
	ownLine := regexp.MustCompile("(?m)^" + strings.TrimSuffix(filepath.Base(source), "-0") + " 0 .*\n")
	for _, checkpoint := range glob(t, filepath.Dir(source), "*-checkpoint") {
		lines := ownLine.FindAllString(string(read(t, checkpoint)), -1)
		write(filepath.Join(b.logDir, filepath.Base(checkpoint)), fmt.Sprintf("0\n%d\n%s", len(lines), strings.Join(lines, "")))
	}
	return b
}

func filledLogs(t *testing.T, partition string) []string {
	return slices.DeleteFunc(glob(t, partition, "*.log"), func(log string) bool { return len(read(t, log)) == 0 })
}

// suffer does to the partition what people and crashes do, and says what that was.
func (b loneBroker) suffer(dice *rand.Rand) string {
	logs := filledLogs(b.T, b.partition)
	oldest := logs[:1+dice.IntN(len(logs)-1)]
	one := pick(dice, logs)
	content := read(b.T, one)
	at := dice.IntN(len(content))
	remove := func(suffix string, logs ...string) {
		for _, log := range logs {
			for _, file := range glob(b.T, b.partition, strings.TrimSuffix(filepath.Base(log), ".log")+suffix) {
				must(b.T, os.Remove(file))
			}
		}
	}
	replace := func(content []byte, logs ...string) {
		for _, log := range logs {
			must(b.T, os.WriteFile(log, content, 0o644))
		}
	}
	type mishap struct {
		name   string
		happen func()
	}
	m := pick(dice, []mishap{
		{"the oldest logs deleted", func() { remove(".log", oldest...) }},
		{"the oldest segments deleted", func() { remove(".*", oldest...) }},
		{"the oldest logs emptied", func() { replace(nil, oldest...) }},
		{"all logs deleted", func() { remove(".log", logs...) }},
		{"one log deleted", func() { remove(".log", one) }},
		{"one segment deleted", func() { remove(".*", one) }},
		{"one log zeroed", func() { replace(make([]byte, len(content)), one) }},
		{"one log cut", func() { replace(content[:at], one) }},
		{"a sector zeroed", func() {
			clear(content[at:min(at+512, len(content))])
			replace(content, one)
		}},
	})
	m.happen()
	return fmt.Sprintf("%s, %s (%d oldest, or %s at %d)", filepath.Base(b.partition), m.name, len(oldest), filepath.Base(one), at)
}

// mayCrash sometimes removes the clean-shutdown marker, and returns a clause that says so.
func (b loneBroker) mayCrash(dice *rand.Rand) string {
	if dice.IntN(3) > 0 {
		return ""
	}
	must(b.T, os.Remove(filepath.Join(b.logDir, cleanShutdownMarker)))
	return ", after a crash"
}

// restart returns what Kafka makes of a copy of the partition, whose files have the date of that copy.
func (b loneBroker) restart(kafka restarter) *oracle.Restarted {
	return kafka.Restart(copyInto(b.T, b.TempDir(), b.partition), oracle.Stopped{
		LogStart:      max(0, raw.Noted(b.partition, raw.LogStarts)),
		RecoveryPoint: max(0, raw.Noted(b.partition, raw.RecoveryPoints)),
		Clean:         len(glob(b.T, b.logDir, cleanShutdownMarker)) > 0,
	})
}

var outcomeQuestion = regexp.MustCompile(`--abort (\S+:(\d+))`)

// followKafsck repairs until status says yes, and answers questions about transactions truthfully. If status never
// says yes, it returns the last output.
func (b loneBroker) followKafsck(undamaged *oracle.Restarted) (said string) {
	answers := []string{"--accept-loss", filepath.Base(b.partition)}
	for round := range mostRepairs {
		status := b.run("status", "--full", "--format", "json")
		lines := strings.Split(strings.TrimSpace(status), "\n")
		var summary struct{ Start string }
		must(b.T, json.Unmarshal([]byte(lines[len(lines)-1]), &summary))
		if summary.Start == "yes" {
			return ""
		}
		keepIn := filepath.Join(b.home, fmt.Sprint("kept", round))
		said = b.run(slices.Concat([]string{"repair", "--apply", "--keep-in", keepIn}, answers)...)
		for _, question := range outcomeQuestion.FindAllStringSubmatch(said, -1) {
			if !slices.Contains(answers, question[1]) {
				answers = append(answers, b.trueOutcome(undamaged, question[2]), question[1])
			}
		}
		said += status
	}
	return said
}

// trueOutcome returns the flag for the transaction with this first offset.
func (b loneBroker) trueOutcome(undamaged *oracle.Restarted, firstOffset string) string {
	offset, err := strconv.ParseInt(firstOffset, 10, 64)
	must(b.T, err)
	if slices.Contains(undamaged.Committed, offset) {
		return "--commit"
	}
	return "--abort"
}

func (b loneBroker) run(args ...string) string {
	var out bytes.Buffer
	args = append(args, "--config", filepath.Join(b.home, "server.properties"))
	cmd.Run(b.Context(), args, cmd.Streams{Out: &out, Err: io.Discard})
	return out.String()
}
