package status_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// allowsStart matches the ways in which a sentence lets somebody start the broker.
var allowsStart = regexp.MustCompile(`start (only|anyway|if|it|the broker|unless)|if you need`)

// checkClaims holds a report against the laws of the verdict.
func checkClaims(t *testing.T, r *status.Report) {
	t.Helper()
	count := make(map[status.Standing]int)
	for _, claim := range r.Preconditions {
		count[claim.Standing]++
		if claim.Reason == "" {
			t.Errorf("%s is %s without a reason", claim.Name, claim.Standing)
		}
	}
	if len(r.Preconditions) != 5 || (r.Start == facts.Yes) != (count[status.Shown] == 5) || (r.Start == facts.No) != (count[status.Refuted] > 0) {
		t.Errorf("start? %s, with %+v", r.Start, r.Preconditions)
	}
	isHeadline := func(c status.Precondition) bool { return c.Reason == r.Reason && c.Standing != status.Shown }
	if r.Start != facts.Yes && (!slices.ContainsFunc(r.Preconditions, isHeadline) || allowsStart.MatchString(r.Reason)) {
		t.Errorf("the headline is no claim's, or allows a start: %s", r.Reason)
	}
}

func TestFactsThatNobodyHasComparedEarnNoYes(t *testing.T) {
	found, err := facts.Read(t.Context(), newScene(t).Open(), facts.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r := status.Unplanned(found)
	if checkClaims(t, r); r.Start != facts.Later || len(r.Problems) > 0 {
		t.Errorf("start? %s", r.Start)
	}
}

func (s *scene) withLeaders(answer string) (o repair.Options) {
	if answer == "" {
		return o
	}
	var err error
	o.Leaders, err = described.Read(strings.NewReader(answer))
	s.Must(err)
	return o
}

func (s *scene) ask(o repair.Options) *status.Report {
	r, err := status.Read(s.Context(), s.Open(), o, facts.Options{})
	s.Must(err)
	checkClaims(s.T, r)
	return r
}

// withoutHistory are the things that may be on a disk on which broker 1 has never run.
var withoutHistory = map[string]func(*scene){
	"the checkpoint of a format": func(s *scene) {
		s.WriteMetadata(21)
		s.Rename("data/"+evidence.MetadataDir, "new/"+evidence.MetadataDir)
	},
	"a failed start": func(s *scene) {
		for _, name := range []string{".lock", "recovery-point-offset-checkpoint", "replication-offset-checkpoint", "cleaner-offset-checkpoint"} {
			s.Write("new/"+name, "")
		}
	},
	"a restored partition": func(s *scene) { s.Rename("data/orders-0", "new/orders-0") },
	"an accepted loss":     func(s *scene) { s.Write("new/gone-0/partition.metadata", "version: 0\ntopic_id: "+scenes.OtherID) },
}

// Whatever is on a disk without history, it gets no yes until the cluster shows that nothing waits for it.
func TestADiskWithoutHistoryShowsNothing(t *testing.T) {
	const (
		led      = "Topic: pair Partition: 0 Leader: 2 Replicas: 1,2 Isr: 2 Elr:  LastKnownElr: \n"
		waits    = "Topic: pair Partition: 1 Leader: none Replicas: 1,2 Isr:  Elr: 1 LastKnownElr: 1\n"
		restored = "Topic: orders Partition: 0 Leader: 2 Replicas: 1,2 Isr: 2 Elr:  LastKnownElr: \n" +
			"Topic: gone Partition: 0 Leader: 2 Replicas: 1,2 Isr: 2 Elr:  LastKnownElr: \n"
		summary = "Topic: pair PartitionCount: 2 ReplicationFactor: 2 Configs: \n"
	)
	answers := map[string]facts.When{
		"": facts.Later, terminal.WithSummaries(led + restored): facts.Yes, led + waits: facts.No,
		led:           facts.Later, // filtered
		summary + led: facts.Later, // cut
		terminal.WithSummaries("Topic: pair Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1 Elr:  LastKnownElr: \n"):   facts.Later, // saved too early
		terminal.WithSummaries("Topic: pair Partition: 0 Leader: 2 Replicas: 2,3 Isr: 2,3 Elr:  LastKnownElr: \n"): facts.Later, // of other brokers
		"Topic: pair Partition: 0 Leader: none Replicas: 1,2 Isr: \n":                                              facts.No,    // of an older tool
	}
	var names []string
	for name := range withoutHistory {
		names = append(names, name)
	}
	slices.Sort(names)
	for subset := range 1 << len(names) {
		s := newScene(t)
		s.NewDisk()
		s.Given = []string{"new"}
		var has []string
		for i, name := range names {
			if subset>>i&1 == 1 {
				withoutHistory[name](s)
				has = append(has, name)
			}
		}
		hasTopics := slices.Contains(has, "a restored partition") || slices.Contains(has, "an accepted loss")
		lacksMetadataLog := hasTopics && !slices.Contains(has, "the checkpoint of a format")
		for answer, want := range answers {
			r := s.ask(s.withLeaders(answer))
			if r.Start != want || want != facts.No && r.State == status.Damaged {
				t.Errorf("with %q and the answer %q: %s, %s: %s", has, answer, r.State, r.Start, r.Reason)
			}
			if answer == "" && !lacksMetadataLog && r.Question == nil {
				t.Errorf("with %q, nobody is asked: %+v", has, r.Next)
			}
		}
	}
}

func TestPartitionsOnADiskThatWasNotGivenKeepTheStartOpen(t *testing.T) {
	s := newScene(t)
	s.Captured("jbod", "a/moving-deleted-stopped", "d1", "d2")
	s.Given = []string{"d1"}
	r := s.ask(unasked)
	i := slices.IndexFunc(r.Preconditions, func(c status.Precondition) bool { return c.Name == finding.NeedsAllPartitions })
	if r.Preconditions[i].Standing != status.Open || r.State == status.Damaged || r.Preconditions[i].Next.IsZero() {
		t.Errorf("%s: %+v", r.State, r.Preconditions[i])
	}
}

// However deep the real log dir is within the configured one, nothing is moved.
func TestALogDirWithinALogDirStaysInPlace(t *testing.T) {
	random := rand.New(rand.NewPCG(50, 4))
	for range 24 {
		inner := "vol"
		for range 1 + random.IntN(3) {
			inner = filepath.Join(inner, []string{"data", "kafka", "data-0", "kafka-log0"}[random.IntN(4)])
		}
		lostAndFound := random.IntN(2) == 0
		t.Run(fmt.Sprint(inner, lostAndFound), func(t *testing.T) {
			s := newScene(t)
			s.Write("vol/meta.properties", s.Read("data/meta.properties"))
			s.Write("vol/recovery-point-offset-checkpoint", "")
			s.Write("vol/.lock", "")
			if lostAndFound {
				s.Must(os.Mkdir(s.At("vol/lost+found"), 0o755))
			}
			s.Must(os.MkdirAll(filepath.Dir(s.At(inner)), 0o755))
			s.Rename("data", inner)
			s.Given = []string{"vol"}
			r := s.ask(unasked)
			if r.Start != facts.No || firstReason(r) != finding.LogDirsWrong || len(r.Next.Commands) > 0 {
				t.Errorf("%s by %s; next: %s", r.Start, firstReason(r), r.Next.Line())
			}
			applied, err := repair.Apply(t.Context(), s.Open(), unasked, t.TempDir(), journal.Options{})
			if s.Must(err); applied.Changed {
				t.Errorf("it has changed something: %+v", applied.Steps[0])
			}
		})
	}
}

func TestOnlyADirectoryThatTheBrokerCanSpareIsMoved(t *testing.T) {
	for name, moves := range map[string]bool{"orders-0": true, "other-0": false} {
		s := newScene(t)
		s.Must(os.CopyFS(s.At("data/old/copies/"+name), os.DirFS(s.At("data/orders-0"))))
		plan, err := repair.Read(t.Context(), s.Open(), unasked)
		s.Must(err)
		asks := slices.ContainsFunc(plan.Decisions, func(d *decision.Decision) bool { return d.Code == finding.FileName })
		if (len(plan.Steps) == 1) != moves || asks == moves {
			t.Errorf("with %s in it: %d steps, %d decisions", name, len(plan.Steps), len(plan.Decisions))
		}
	}
}
