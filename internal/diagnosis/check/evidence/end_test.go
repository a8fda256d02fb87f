package evidence

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// For all captured segments, the index leads to the same end of the log as a
// whole scan: closed and live ones, with and without a right index.
func TestReadEnd(t *testing.T) {
	segments := 0
	for capture := range fixture.Partitions(t) {
		p, err := logdir.Disk.Partition(capture.Dir(t))
		if err != nil {
			t.Fatal(err)
		}
		for i := range p.Segments {
			s := &p.Segments[i]
			if s.Log == nil {
				continue
			}
			segments++
			data, err := os.ReadFile(s.Log.Path)
			if err != nil {
				t.Fatal(err)
			}
			f, size, err := s.Log.Open()
			if err != nil {
				t.Fatal(err)
			}
			log := logcheck.Log{Segment: logcheck.SegmentOf(s.Log, p), Reader: f, Size: size}
			walk := logcheck.NewWalk(t.Context(), log)
			for _, err := range walk.Steps() {
				if err != nil {
					t.Fatal(err)
				}
			}
			want := walk.Map()
			_ = f.Close()
			got, err := readEnd(s)
			if err != nil || got.NextOffset != want.NextOffset || got.Position != want.Position {
				t.Errorf("%s: ends at offset %d, position %d (%v), should at %d, %d of %d bytes", s.Log.Path, got.NextOffset, got.Position, err, want.NextOffset, want.Position, len(data))
			}
		}
	}
	if segments < 200 {
		t.Errorf("only %d segments", segments)
	}
}

// An index that points to something else doesn't change the result.
func TestReadEndWithWrongIndex(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed/codec-none-0")
	const name = "00000000000000000000"
	for _, other := range []string{"codec-gzip-0", "codec-lz4-0"} {
		index := fixture.ReadFile(t, "kafka-4.4.0/closed/"+other+"/"+name+".index")
		if err := os.WriteFile(filepath.Join(dir, name+".index"), index, 0o644); err != nil {
			t.Fatal(err)
		}
		p, err := logdir.Disk.Partition(dir)
		if err != nil {
			t.Fatal(err)
		}
		if end, err := readEnd(&p.Segments[0]); err != nil || end.NextOffset != 3201 || end.Holes != nil {
			t.Errorf("%s: %+v, %v", other, end, err)
		}
	}
}
