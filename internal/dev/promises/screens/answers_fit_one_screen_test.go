package screens

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// outageScreen is what a command has printed on a terminal of 80 by 24.
type outageScreen struct {
	command string
	rows    []string
}

func runOnScreen(ctx context.Context, command string, args []string) outageScreen {
	var out strings.Builder
	screen := ui.Screen{Writer: &out, Columns: terminal.Columns, Rows: terminal.Rows + 1}
	cmd.Run(ctx, slices.Concat([]string{command, "--progress=never", "--color=never"}, args), cmd.Streams{Out: screen, Err: screen})
	s := outageScreen{command: command + " " + strings.Join(args, " ")}
	for line := range strings.SplitSeq(strings.TrimSuffix(out.String(), "\n"), "\n") {
		letters := []rune(line)
		for ; len(letters) > terminal.Columns; letters = letters[terminal.Columns:] {
			s.rows = append(s.rows, string(letters[:terminal.Columns]))
		}
		s.rows = append(s.rows, string(letters))
	}
	return s
}

func (s outageScreen) all() string { return strings.Join(s.rows, "\n") }
func (s outageScreen) visible() string {
	return strings.Join(s.rows[max(0, len(s.rows)-terminal.Rows):], "\n")
}

// keepsInView fails unless the answer is visible, and also the next command if there is one.
func (s outageScreen) keepsInView(t *testing.T, answer string) {
	t.Helper()
	if !regexp.MustCompile("(?m)^" + answer).MatchString(s.visible()) {
		t.Errorf("%s: the last rows lack %s:\n%s", s.command, answer, s.all())
	}
	if strings.Contains(s.all(), "\nnext: ") && !strings.Contains("\n"+s.visible(), "\nnext: ") {
		t.Errorf("%s: the next command has scrolled away:\n%s", s.command, s.all())
	}
}

var answerLines = map[facts.When]string{
	facts.Yes:   `  start\?  yes`,
	facts.No:    `  start\?  no:`,
	facts.Later: `  start\?  not (yet|applicable):`,
}

// checkOutageScreens checks status and the plan of repair against the JSON of status, and returns their screens.
func checkOutageScreens(ctx context.Context, t *testing.T, args ...string) (statusScreen, plan outageScreen) {
	t.Helper()
	var objects, complaints strings.Builder
	cmd.Run(ctx, append([]string{"status", "--format=json"}, args...), cmd.Streams{Out: &objects, Err: &complaints})
	lines := strings.Split(strings.TrimSpace(objects.String()), "\n")
	var want status.Object
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &want); err != nil {
		t.Fatalf("%q: %v: %s", args, err, &complaints)
	}
	statusScreen = runOnScreen(ctx, "status", args)
	statusScreen.keepsInView(t, answerLines[want.Start])
	if hasCommand := want.Command != nil || want.Question != nil; hasCommand && !strings.Contains(statusScreen.all(), "\nnext: ") {
		t.Errorf("%s has no next command:\n%s", statusScreen.command, statusScreen.all())
	}
	givesUp := func(cost string) bool { return strings.Contains(cost, "It gives up") }
	acceptsLoss := slices.ContainsFunc(want.Costs, givesUp) || strings.Contains(statusScreen.all(), "--accept-loss")
	if acceptsLoss && !regexp.MustCompile(`(?m)^ +records missing( +effect)?\n  (partition|where) `).MatchString(statusScreen.all()) {
		t.Errorf("%s hides a loss that its command accepts:\n%s", statusScreen.command, statusScreen.all())
	}
	plan = runOnScreen(ctx, "repair", args)
	if couldNotPlan := strings.HasPrefix(plan.all(), "kafsck: ") && want.Outcome.ExitCode() == cmdtest.ExitFailed; !couldNotPlan {
		plan.keepsInView(t, `(plan: |nothing |no file is damaged|don't start)`)
	}
	return statusScreen, plan
}

// checkImage checks the screens for some log dirs of real brokers, on which status must not scroll at all, and the
// plan must keep its problems in view.
func checkImage(t *testing.T, root string, logDirs ...string) {
	t.Helper()
	ctx := fixture.AfterCapture(t, root)
	t.Chdir(root)
	screen, plan := checkOutageScreens(ctx, t, logDirs...)
	checkSameNextCommand(ctx, t, logDirs...)
	terminal.CheckFits(t, screen.command, screen.all(), terminal.Rows)
	if problem := `  (partition|where)  +(damage|if started) `; regexp.MustCompile("(?m)^" + problem).MatchString(plan.all()) {
		plan.keepsInView(t, problem)
	}
}

func TestPowerCutsFitOneScreen(t *testing.T) {
	checkImage(t, fixture.Incident(t, "bank/zkext4-12"), "data")
	checkImage(t, fixture.Incident(t, "bank/streams44-03"), "data")
	checkImage(t, fixture.Incident(t, "power/follower"), "data")
	checkImage(t, fixture.Incident(t, "power/all-three"), "data1", "data2", "data3")
}

// partitionHarms each damage a partition that has the segments 0 and 4, with two batches in each.
var partitionHarms = map[string]func(s *scenes.Scene, partition string){
	"lost end": func(s *scenes.Scene, partition string) {
		s.Remove("data/.kafka_cleanshutdown")
		s.Write("data/recovery-point-offset-checkpoint", "0\n0\n")
		log := partition + "/00000000000000000004.log"
		s.Write(log, s.Read(log)[:len(s.Read(log))/2])
	},
	"lost segment": func(s *scenes.Scene, partition string) { s.Remove(partition + scenes.FirstLog) },
	"zeroed batch": func(s *scenes.Scene, partition string) {
		log := s.Read(partition + scenes.FirstLog)
		s.Write(partition+scenes.FirstLog, strings.Repeat("\x00", len(log)/2)+log[len(log)/2:])
	},
	"wrong index": func(s *scenes.Scene, partition string) {
		s.Write(partition+"/00000000000000000000.index", "\x00\x00\x00\x02\x00\x00\x00\x07")
	},
}

// singleBrokerWith returns an undamaged KRaft node that has the only replicas of some partitions.
func singleBrokerWith(t *testing.T, partitions int) *scenes.Scene {
	s := scenes.New(t)
	s.Remove("data")
	segment := func(base int64) *batchtest.Segment {
		batch := func(base int64) batchtest.Batch {
			return batchtest.NewBatch(base, scenes.Written.UnixMilli(), batchtest.KV("a", "1"), batchtest.KV("b", "2"))
		}
		return batchtest.NewSegment(base, batch(base), batch(base+2))
	}
	dir := batchtest.LogDir{NodeID: 1, ClusterID: scenes.OtherID, DirectoryID: [16]byte{9, 9}, Clean: true}
	records := []cluster.Record{cluster.TopicRecord("orders", scenes.OrdersID)}
	for i := range partitions {
		dir.Partitions = append(dir.Partitions, &batchtest.Partition{
			Topic: "orders", Number: i, TopicID: scenes.OrdersID, Segments: []*batchtest.Segment{segment(0), segment(4)},
		})
		records = append(records, cluster.PartitionRecord(scenes.OrdersID, int32(i), &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}))
	}
	s.Must(dir.Write(s.At("data")))
	s.WriteMetadata(21, records...)
	return s
}

func TestTheAnswerStaysInViewWithAnyNumberOfProblems(t *testing.T) {
	for name, harm := range partitionHarms {
		for _, problems := range []int{1, 3, 50} {
			t.Run(fmt.Sprint(name, " in ", text.Count(problems, "partition")), func(t *testing.T) {
				s := singleBrokerWith(t, problems)
				for i := range problems {
					harm(s, filepath.Join("data", fmt.Sprint("orders-", i)))
				}
				t.Chdir(s.Root)
				checkGenerated(t, s, problems)
				s.OfZooKeeper()
				checkGenerated(t, s, problems)
			})
		}
	}
}

func checkGenerated(t *testing.T, s *scenes.Scene, problems int) {
	t.Helper()
	screen, plan := checkOutageScreens(s.Context(), t, "data")
	checkSameNextCommand(s.Context(), t, "data")
	// Only a command that names every partition may be too long.
	if problems <= 3 || !strings.Contains(screen.all(), "--accept-loss") {
		terminal.CheckFits(t, screen.command, screen.all(), terminal.Rows)
	}
	if !regexp.MustCompile(`(?m)^  orders-\d+ +(missing data|missing end|zeroed block|wrong \.index) `).MatchString(plan.all()) {
		t.Errorf("the plan doesn't say what is wrong:\n%s", plan.all())
	}
	for i := range problems {
		if !regexp.MustCompile(fmt.Sprintf(`\borders-%d\b`, i)).MatchString(plan.all()) {
			t.Errorf("the plan lacks orders-%d:\n%s", i, plan.all())
		}
	}
	// Each partition takes a row of a table, and a part of a row in each command.
	if most := 2*terminal.Rows + 2*problems; len(plan.rows) > most {
		t.Errorf("the plan has more than %d rows:\n%s", most, plan.all())
	}
}

// A command only hides the records of several partitions if the same screen lists them.
func TestStatusListsTheRecordsOfLostLogStartsIfTheyFit(t *testing.T) {
	for partitions, listed := range map[int]int{1: 1, 2: 2, 50: 0} {
		t.Run(text.Count(partitions, "partition"), func(t *testing.T) {
			s := singleBrokerWith(t, partitions)
			t.Chdir(s.Root)
			s.Must(os.WriteFile("data/log-start-offset-checkpoint", nil, 0o644))
			for i := range partitions {
				s.Must(os.WriteFile(fmt.Sprintf("data/orders-%d/leader-epoch-checkpoint", i), []byte("0\n1\n0 2\n"), 0o644))
			}
			screen := runOnScreen(s.Context(), "status", []string{"data"})
			terminal.CheckFits(t, screen.command, screen.all(), terminal.Rows)
			for _, part := range []string{"before offset 2 (until", "--accept-log-start orders-"} {
				if got := strings.Count(screen.all(), part); got != listed {
					t.Errorf("%q appears %d times, want %d:\n%s", part, got, listed, screen.all())
				}
			}
		})
	}
}
