package store_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

func TestMain(m *testing.M) { fixture.Run(m) }

// rows are situations of broker 0. It uses ZooKeeper and has crashed, unless the changes say otherwise, and the picture
// shows its replica of t-0.
type rows Rows

// check compares each row with what ask says about the first partition by name, other than the metadata log.
func (all rows) check(t *testing.T, ask func(*store.Store, *logdir.Partition) string) {
	Rows(all).Check(t, func(c *Cluster) string {
		s := c.Open()
		for p, err := range s.Partitions() {
			c.Must(err)
			if !p.ParsedName.IsMetadata() {
				return c.Short(ask(s, p))
			}
		}
		return "no partition"
	})
}

// option changes the options of the run.
func option(change func(*store.Options)) Change {
	return Do(func(c *Cluster) { change(&c.Options) })
}

// properties is --config for a file with exactly this content.
func properties(content string) Change {
	return With{Config("", "0"), Write("../server.properties", content)}
}

// metadataFlag is --metadata.
func metadataFlag(name string) Change {
	return Do(func(c *Cluster) { c.Options.Metadata = c.Path(name) })
}

// leadersSay is --leaders for a file in which a topic has one partition, and these configs.
func leadersSay(topic, configs string) Change {
	return Do(func(c *Cluster) {
		const output = "Topic: %[1]s PartitionCount: 1 ReplicationFactor: 1 Configs: %[2]s\nTopic: %[1]s Partition: 0 Leader: 0 Replicas: 0 Isr: 0\n"
		leaders, err := described.Read(strings.NewReader(fmt.Sprintf(output, topic, configs)))
		c.Must(err)
		c.Options.Leaders = leaders
	})
}

// Options that several tests need.
var (
	wholeBrokers  = option(func(o *store.Options) { o.ConfigDirs = true })
	repeats       = option(func(o *store.Options) { o.Repeats = true })
	readsLogs     = option(func(o *store.Options) { o.Scope.Logs = true })
	readsArchives = option(func(o *store.Options) { o.Archives = true })
)

// zooKeeper is the beginning of a server.properties for broker 0.
const zooKeeper = "broker.id=0 zookeeper.connect=h:1 "

// compressed replaces a file as gzip does.
func compressed(name string) Change {
	return Do(func(c *Cluster) {
		var data bytes.Buffer
		w := gzip.NewWriter(&data)
		_, err := w.Write(c.Read(c.Path(name)))
		c.Must(errors.Join(err, w.Close()))
		c.Apply(Write(name+".gz", data.Bytes()), Remove(name))
	})
}

// link creates a symbolic link.
func link(name, to string) Change {
	return Do(func(c *Cluster) {
		if err := os.Symlink(c.Path(to), c.Path(name)); err != nil {
			c.Skip(err)
		}
	})
}
