package index

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestWhichSegmentIsDrawn(t *testing.T) {
	for _, c := range []struct {
		name, path, removed string
		severity            finding.Severity // of a finding about 0.index
		want                string
	}{
		{"a named file", "0.index", "", finding.Info, "0.log"},
		{"the largest segment", "t-0", "", finding.Info, "4.log"},
		{"a smaller segment with a fault", "t-0", "", finding.Error, "0.log"},
		{"no log", "t-0", "t-0/*.log", finding.Info, "error"},
		{"a log dir", ".", "", finding.Info, "error"},
	} {
		d := newLogDir(t)
		d.remove(c.removed)
		s := d.open(c.path)
		got := "error"
		if segment, _, err := Drawn(s, s.Targets()[0], []finding.Finding{{File: d.path("0.index"), Severity: c.severity}}); err == nil {
			got = shortName(segment.Log.Path)
		}
		if got != c.want {
			t.Errorf("%s: got %s", c.name, got)
		}
	}
}

func TestLogIsDrawnEvenWithoutItsIndex(t *testing.T) {
	for _, c := range []struct {
		name, absent, removedLater string
		wantIndex                  bool
		want                       error
	}{
		{"an index", "", "", true, nil},
		{"no index", "0.index", "", false, nil},
		{"an index that can't be opened", "", "0.index", false, fs.ErrNotExist},
	} {
		d := newLogDir(t)
		d.remove(c.absent)
		segment := d.open("t-0").Targets()[0].Partition.Segments[0]
		d.remove(c.removedLater)
		var got *Files
		err := WithFiles(segment, func(files *Files) error {
			got = files
			return nil
		})
		if !errors.Is(err, c.want) || got == nil || (got.Index != nil) != c.wantIndex {
			t.Errorf("%s: got %+v: %v", c.name, got, err)
		}
	}
}

func TestUnreadablePartitionDoesNotHideTheOthers(t *testing.T) {
	d := newLogDir(t)
	d.filter.Newest = 1
	s := d.open(".")
	d.must(os.RemoveAll(d.path("t-0")))
	if got := outline(Reports(t.Context(), s), fileOf); got != "error 4.index 4.timeindex" {
		t.Errorf("got %q", got)
	}
}
