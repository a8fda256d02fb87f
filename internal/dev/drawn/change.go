package drawn

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Change is something that has happened to a log dir, or that the operator says about it. It applies to the log dir "0"
// of broker 0, unless it is an argument of Broker, Disk or On.
type Change interface{ apply(*Cluster) }

// With applies changes in their order.
type With []Change

func (changes With) apply(c *Cluster) {
	for _, change := range changes {
		change.apply(c)
	}
}

// Do is a Change of the test's own.
type Do func(*Cluster)

func (do Do) apply(c *Cluster) { do(c) }

// logDir is a directory in Cluster.Root.
type logDir struct {
	name string
	node int
}

// Changed makes one broker, and applies the changes. Unlike with New, every batch but a segment's first has index
// entries, and the checkpoints have what the picture shows. The clock is an hour after the first batch.
func Changed(t *testing.T, picture string, changes ...Change) *Cluster {
	c := &Cluster{T: t, Root: t.TempDir(), Now: TimeOf(0).Add(time.Hour), metadataEnd: map[string]int64{}}
	Broker(0, picture, changes...).apply(c)
	return c
}

// Rows are the situations of a table test.
type Rows []struct {
	Name, Picture string
	Changes       With
	Want          string
}

// Check compares each row with what ask says about its cluster.
func (rows Rows) Check(t *testing.T, ask func(*Cluster) string) {
	for _, row := range rows {
		// The name becomes a part of the paths, and a comma would split those in log.dirs.
		t.Run(strings.ReplaceAll(row.Name, ",", ""), func(t *testing.T) {
			if got := ask(Changed(t, row.Picture, row.Changes)); got != row.Want {
				t.Errorf("got %q, want %q", got, row.Want)
			}
		})
	}
}

// Apply makes further changes.
func (c *Cluster) Apply(changes ...Change) { With(changes).apply(c) }

// Broker adds a broker with a replica of t-0. Its log dir is named after its id.
func Broker(node int, picture string, changes ...Change) Change {
	files := With{
		Write(".lock", ""), Meta("version=0 broker.id=" + strconv.Itoa(node)),
		LogStart(None), CleanedTo(None), Has("t-0", picture),
	}
	return add(logDir{strconv.Itoa(node), node}, files, With(changes))
}

// Disk adds an empty directory as a further log dir of the broker.
func Disk(name string, changes ...Change) Change {
	return Do(func(c *Cluster) { add(logDir{name, c.current.node}, With(changes)).apply(c) })
}

// On applies changes to another log dir of the broker.
func On(name string, changes ...Change) Change {
	return Do(func(c *Cluster) { c.applyIn(logDir{name, c.current.node}, changes) })
}

func add(d logDir, changes ...Change) Do {
	return func(c *Cluster) {
		c.Dirs = append(c.Dirs, filepath.Join(c.Root, d.name))
		c.applyIn(d, With{Mkdir("."), With(changes)})
	}
}

func (c *Cluster) applyIn(d logDir, changes With) {
	outer := c.current
	c.current = d
	changes.apply(c)
	c.current = cmp.Or(outer, d)
}

// Has adds a partition directory, such as u-0, with its lines in the checkpoints.
func Has(name, picture string) Change {
	return Do(func(c *Cluster) {
		log := notation.Parse(picture)
		p := partitionOf(log)
		p.Topic, p.Number = splitName(name)
		p.TopicID = TopicID(p.Topic)
		p.IndexInterval = -1
		p.Files = map[string][]byte{}
		if len(log.Batches()) > 0 { // a leader records its epoch before it has a batch, and keeps it after compaction
			log.Epochs[0].Offset = log.Segments[0].Base
			p.Files["leader-epoch-checkpoint"] = batchtest.EpochCheckpoint(log.Epochs...)
		}
		_, err := p.Write(c.Path("."))
		c.Must(err)

		if log.HighWatermark < 0 {
			log.HighWatermark = p.NextOffset()
		}
		With{Line(RecoveryPoints, name, p.NextOffset()), Line(HighWatermarks, name, log.HighWatermark)}.apply(c)
		if log.CleanerOffset > 0 {
			Line(CleanerOffsets, name, log.CleanerOffset).apply(c)
		}
	})
}

// The states of the broker, which has otherwise crashed.
var (
	Stopped = Write(".kafka_cleanshutdown", "")
	Running = RunningWith()
	// Copied leaves only the partitions, outside any log dir.
	Copied = Remove("*-checkpoint", "meta.properties", ".lock")
	// Withheld means that the operator doesn't give the log dir.
	Withheld = Do(func(c *Cluster) {
		c.Dirs = slices.DeleteFunc(c.Dirs, func(dir string) bool { return dir == c.Path(".") })
	})
)

// RunningWith is Running for a broker that has some logs open.
func RunningWith(logs ...string) Change {
	return Do(func(c *Cluster) { locktest.Hold(c.T, c.Path("."), c.matching(logs...)...) })
}

// Given replaces the paths that the operator gives. They needn't exist.
func Given(names ...string) Change {
	return Do(func(c *Cluster) {
		c.Dirs = nil
		for _, name := range names {
			c.Dirs = append(c.Dirs, c.Path(name))
		}
	})
}

// After sets the clock to a time after the first batch.
func After(d time.Duration) Change { return Do(func(c *Cluster) { c.Now = TimeOf(0).Add(d) }) }

// Release is --kafka-version.
func Release(major, minor int) Change {
	return Do(func(c *Cluster) { c.Options.Version = kafkaversion.Version{major, minor} })
}

// Policy is --cleanup-policy.
func Policy(policy evidence.Policy) Change {
	return Do(func(c *Cluster) { c.Options.TopicFlags.Policy = policy })
}
