package survey

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestIsEmpty(t *testing.T) {
	with := func(topic string) func(*logdir.Dir) {
		return func(d *logdir.Dir) {
			d.Partitions = []logdir.PartitionRef{{ParsedName: logdir.PartitionDir{Topic: topic}}}
		}
	}
	for _, r := range []row[logdir.Dir, bool]{
		{"only the metadata log", with(logdir.MetadataTopic), true},
		{"a topic", with("t"), false},
		{"high watermarks", func(d *logdir.Dir) { d.HighWatermarks = new(logdir.Entry) }, false},
		{"recovery points", func(d *logdir.Dir) { d.RecoveryPoints = new(logdir.Entry) }, false},
	} {
		d := new(logdir.Dir)
		r.change(d)
		if got := IsEmpty(d); got != r.want {
			t.Errorf("%s: got %v", r.name, got)
		}
	}
}

// A log dir that has lost everything except its metadata log looks like a metadata.log.dir.
func TestIsMetadataLogDir(t *testing.T) {
	is := func(c *Cluster) string { return fmt.Sprint(c.IsMetadataLogDir(c.Report.Dirs[0].Evidence.Listing)) }
	bare := together(kraft(0, 0), remove("0/t-0"), remove("0/*-checkpoint"))
	checkExamples(t, is, []example{
		{"the broker has registered another disk", "a", after(bare, register(0, 1)), "true"},
		{"--fill says that it replaces that disk", "a", after(bare, register(0, 1), fill), "false"},
		{"it has registered this one too", "a", after(bare, register(0, 0, 1)), "false"},
		{"nothing shows another disk", "a", after(bare, register(0)), "false"},
		{"--config of a controller", "a", after(bare, configure(asController)), "true"},
	})
}
