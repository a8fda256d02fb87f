package metadata

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

func TestDropped(t *testing.T) {
	copyOf := func(topic byte, last, lastReadable int64, damaged bool) *Copy {
		image := &cluster.Image{Topics: map[UUID]*cluster.Topic{{topic}: {}}}
		c := &Copy{Result: &cluster.Result{Image: image, LastOffset: last}, LastReadable: lastReadable}
		if damaged {
			c.Damage = []finding.Finding{{}}
		}
		return c
	}
	for _, c := range []struct {
		name   string
		copies []*Copy // the first is the base
		want   int64
	}{
		{"an intact base", []*Copy{copyOf(1, 50, 50, false)}, 0},
		{"a base with a gap", []*Copy{copyOf(1, 50, 90, true)}, 40},
		{"a base whose end is damaged", []*Copy{copyOf(1, 50, 50, true)}, 0},
		{"the damaged copy that goes furthest", []*Copy{copyOf(1, 50, 50, false), copyOf(1, 10, 70, true), copyOf(1, 55, 60, true)}, 20},
		{"uncommitted records of a former leader", []*Copy{copyOf(1, 50, 50, false), copyOf(1, 60, 60, false)}, 0},
		{"a log that began again", []*Copy{copyOf(1, 50, 50, false), copyOf(2, 10, 70, true)}, 0},
	} {
		p := &NewMetadata{BaseCopy: c.copies[0], Copies: c.copies}
		if got, from := p.Dropped(); got != c.want || (from == nil) != (c.want == 0) {
			t.Errorf("%s: got %d from %v", c.name, got, from)
		}
	}
}

func TestTheRecordsAfterAGapAreCounted(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "kraft"), "a", "clean", "n1")
	intact, err := Rebuild(t.Context(), open(t, dir), "")
	if err != nil {
		t.Fatal(err)
	}
	damaged := filepath.Join(t.TempDir(), "n1")
	if err := os.CopyFS(damaged, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	// Without its newest snapshot, the copy needs the log from offset 286 on.
	if err := os.Remove(filepath.Join(damaged, Directory, "00000000000000000352-0000000009.checkpoint")); err != nil {
		t.Fatal(err)
	}
	logs, _ := filepath.Glob(filepath.Join(damaged, Directory, "*.log"))
	newest := logs[len(logs)-1]
	data, err := os.ReadFile(newest)
	if err != nil {
		t.Fatal(err)
	}
	clear(data[len(data)-2000:][:100])
	if err := os.WriteFile(newest, data, 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := Rebuild(t.Context(), open(t, damaged), "")
	if err != nil {
		t.Fatal(err)
	}
	if records, _ := p.Dropped(); records == 0 || p.BaseCopy.LastOffset+records != intact.BaseCopy.LastOffset {
		t.Errorf("%d records are dropped after offset %d of %d", records, p.BaseCopy.LastOffset, intact.BaseCopy.LastOffset)
	}
}

// status advises a rebuild if the only controller can't replay its log, so the result must not have that record again.
func TestTheNewLogEndsBeforeARecordThatFails(t *testing.T) {
	undecodable := cluster.TopicRecord("t", UUID{1})
	undecodable.Schema = message.Named(message.Metadata(), "NoOpRecord")
	for name, wrong := range map[string]cluster.Record{"refused": cluster.RemoveTopicRecord(UUID{9}), "undecodable": undecodable} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(fixture.State(t, "kraft"), "a", "clean", "n1")
			intact := planOf(t, []string{dir}).BaseCopy
			logs, err := filepath.Glob(filepath.Join(dir, Directory, "*.log"))
			if err != nil {
				t.Fatal(err)
			}
			newest := slices.Max(logs)
			log, err := os.ReadFile(newest)
			if err != nil {
				t.Fatal(err)
			}
			config := cluster.TopicConfigRecord("t", "retention.ms", "1")
			log, next := cluster.AppendRecords(log, intact.LastOffset+1, intact.LastEpoch, intact.LastTimestamp, []cluster.Record{config, wrong})
			log, _ = cluster.AppendRecords(log, next, intact.LastEpoch, intact.LastTimestamp, []cluster.Record{config})
			if err := os.WriteFile(newest, log, 0o600); err != nil {
				t.Fatal(err)
			}
			p := planOf(t, []string{dir})
			if dropped, _ := p.Dropped(); dropped != 3 || p.BaseCopy.LastOffset != intact.LastOffset {
				t.Errorf("the copy is used up to offset %d instead of %d, and %d records are dropped", p.BaseCopy.LastOffset, intact.LastOffset, dropped)
			}
			written(t, p) // it fails at any finding
		})
	}
}
