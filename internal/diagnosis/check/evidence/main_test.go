package evidence_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestMain(m *testing.M) { fixture.Run(m) }

// rows are situations of broker 0. It uses ZooKeeper and has crashed, unless the changes say otherwise, and the picture
// shows its replica of t-0.
type rows Rows

// check compares each row with what ask says about the first log dir.
func (all rows) check(t *testing.T, ask func(*Cluster, *evidence.Dir) string) {
	Rows(all).Check(t, func(c *Cluster) string { return ask(c, firstDir(c)) })
}

// firstDir begins a run, and returns the first log dir.
func firstDir(c *Cluster) *evidence.Dir {
	s := c.Open()
	return s.DirEvidence(s.Dirs()[0])
}

// firstPartition opens the first partition of a log dir by name, other than the metadata log.
func firstPartition(c *Cluster, d *evidence.Dir) *logdir.Partition {
	for _, ref := range d.Listing.Partitions {
		if !ref.ParsedName.IsMetadata() {
			return open(c, ref)
		}
	}
	c.Fatal("the log dir has no partition")
	return nil
}

func open(c *Cluster, ref logdir.PartitionRef) *logdir.Partition {
	p, err := ref.Open()
	c.Must(err)
	return p
}

// stateOf checks the first partition.
func stateOf(c *Cluster, d *evidence.Dir, known evidence.Known) *evidence.PartitionState {
	state, err := d.Partition(firstPartition(c, d), known)
	c.Must(err)
	return state
}

// findings describes the findings about the first partition.
func findings(c *Cluster, d *evidence.Dir) string {
	return describe(stateOf(c, d, evidence.Known{}).Findings)
}

// describe abbreviates findings. records-missing is "lost 2-3", and records-uncertain is "uncertain 2-3", or "doubtful 2-3"
// as a warning. Any other finding is its severity and its code.
func describe(all []finding.Finding) string {
	var texts []string
	for _, f := range all {
		text := fmt.Sprint(f.Severity, " ", f.Code)
		switch {
		case f.Code == finding.RecordsMissing:
			text = "lost" + offsetsOf(f)
		case f.Code == finding.RecordsUncertain && f.Severity == finding.Info:
			text = "uncertain" + offsetsOf(f)
		case f.Code == finding.RecordsUncertain:
			text = "doubtful" + offsetsOf(f)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}

func offsetsOf(f finding.Finding) string {
	if f.Offset < 0 {
		return ""
	}
	return fmt.Sprintf(" %d-%d", f.Offset, f.LastOffset)
}

// Changes that several tests need.
var (
	noIndexes   = Empty("t-0/*index")
	noSnapshots = Remove("t-0/*.snapshot")
	noEpochs    = Remove("t-0/leader-epoch-checkpoint")
	noTopicID   = Remove("t-0/partition.metadata")
	compacted   = TopicConfig("cleanup.policy", "compact")
	// neighbor keeps the log dir from looking like one that all partitions have left.
	neighbor = Has("u-0", "a")
)

// The beginnings of a server.properties for node 0.
const (
	withZooKeeper  = "broker.id=0 zookeeper.connect=h:1"
	onlyVoter      = "process.roles=broker,controller node.id=0 controller.quorum.voters=0@h:1"
	oneOfThree     = onlyVoter + ",1@h:1,2@h:1"
	onlyBroker     = "process.roles=broker node.id=0 controller.quorum.voters=9@h:1"
	onlyController = "process.roles=controller node.id=0 controller.quorum.voters=0@h:1"
)

// spans returns offsets as in "2-3, 6-6".
func spans(all []offsets.Span) string {
	var texts []string
	for _, span := range all {
		texts = append(texts, fmt.Sprintf("%d-%d", span.First, span.Last))
	}
	return strings.Join(texts, ", ")
}
