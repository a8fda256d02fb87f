package recipes

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// brokers are the log dirs of a real cluster, and replicated is a closed segment that all of them have.
var (
	brokers    = []string{"n1", "n2", "n3"}
	replicated = filepath.Join("three-0", "00000000000000000125")
)

func healthyCluster(t *testing.T) string {
	return filepath.Join(fixture.State(t, "kraft", "a/clean"), "a", "clean")
}

// writeAgain makes all logs of a cluster new for a scrub that has seen them, as if the brokers had written them since.
func writeAgain(t *testing.T, cluster string) {
	logs, err := filepath.Glob(filepath.Join(cluster, "*", "*", "*.log"))
	must(t, err)
	for _, log := range logs {
		write(t, log, []byte(read(t, log)))
	}
}

// changeRecord changes the first batch of a log, but leaves it intact, so that only another replica shows the change.
func changeRecord(t *testing.T, log string) {
	data := []byte(read(t, log))
	var first recordbatch.Batch
	recordbatch.ParseHeader(&first, data, 0)
	batch := data[:first.EndPosition()]
	batch[len(batch)-2] ^= 1 // the end of the last value
	batchtest.FixCRC(batch)
	write(t, log, data)
}

// cronJobArgs returns the arguments of a command in cronjob.yaml. mounts are pairs of a path in the container, and one outside.
func cronJobArgs(t *testing.T, command string, mounts ...string) []string {
	list := regexp.MustCompile(`args: \[(` + command + `, .*)\]`).FindStringSubmatch(read(t, recipe("cronjob.yaml")))[1]
	args := strings.Split(list, ", ")
	for i, arg := range args {
		args[i] = strings.NewReplacer(mounts...).Replace(strings.Trim(arg, `"`))
	}
	return args
}

// A job fails if its command does. The fault is in data that the second broker has written since the first run.
func TestCronJobsFailForTheirFaults(t *testing.T) {
	for _, c := range []struct {
		name           string
		plant          func(t *testing.T, file string)
		suffix         string
		scrub, compare int
	}{
		{"no fault", func(*testing.T, string) {}, ".log", 0, 0},
		{"a flipped bit", flipBit, ".log", 3, 3},
		{"a wrong index", flipBit, ".timeindex", 3, 0},
		{"a replica that differs", changeRecord, ".log", 0, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			cluster, volume := healthyCluster(t), t.TempDir()
			requireExit := func(want int, args []string) {
				t.Helper()
				if stdout, stderr, exit := runKafsck(t, args); exit != want {
					t.Fatalf("%q: exit %d, want %d\n%s%s", args, exit, want, stdout, stderr)
				}
			}
			runJobs := func(secondScrub, compare int) {
				t.Helper()
				for i, want := range []int{0, secondScrub, 0} {
					state := filepath.Join(volume, "kafka-"+strconv.Itoa(i))
					must(t, os.MkdirAll(state, 0o755))
					requireExit(want, cronJobArgs(t, "scrub", "/state", state, "/data-0/kafka-log0", filepath.Join(cluster, brokers[i])))
				}
				requireExit(compare, cronJobArgs(t, "compare", "/state", volume))
			}
			runJobs(0, 0)
			writeAgain(t, cluster)
			c.plant(t, filepath.Join(cluster, brokers[1], replicated+c.suffix))
			runJobs(c.scrub, c.compare)
		})
	}
}
