package logdir

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
)

func contentOf(e *Entry) string {
	return string(Parse(e, func(r io.ReaderAt, size int64) ([]byte, error) { return io.ReadAll(io.NewSectionReader(r, 0, size)) }).Value)
}

func TestANamedFileAndItsNeighboursAreOfOneMoment(t *testing.T) {
	for _, reach := range []Reach{WholePartition, OwnSegments} {
		path := written(t, log0, log5, log9)
		locktest.Hold(t, filepath.Dir(path))
		fsys := NewFS(t.Context(), FSOptions{})
		const typed = "/./" + log0
		targets := []*Target{targetAt(t, fsys, path+typed), targetAt(t, fsys, filepath.Join(path, log5))}
		targets[0].File.Partition() // lists the neighbours before the cleaner merges them
		remove(t, filepath.Join(path, log5))
		replace(t, filepath.Join(path, log0), "merged")
		var outcomes []string
		for now, err := range Views(t.Context(), targets, reach) {
			if outcomes = append(outcomes, outcomeOf(err)); err != nil {
				continue
			}
			replace(t, filepath.Join(path, log0), "merged again")
			e := now.Target.File
			if content, next := contentOf(e), e.Partition().NextBaseOffset(0); content != "merged" || next != 9 || e.Path != path+typed {
				t.Errorf("reach %d: %s has %q, and is followed by segment %d", reach, e.Path, content, next)
			}
		}
		if !slices.Equal(outcomes, []string{"there", "missing"}) {
			t.Errorf("reach %d: %q", reach, outcomes)
		}
	}
}

// For a moment, the cleaner has removed the old log, and the new one still has the suffix .swap.
func TestAViewWaitsForTheReplacementOfANamedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, reach := range []Reach{WholePartition, OwnSegments} {
			path := written(t, log0, log9)
			locktest.Hold(t, filepath.Dir(path))
			log, listings := filepath.Join(path, log0), 0
			ctx := WithAccessHook(t.Context(), func(accessed string) {
				if accessed != path {
					return
				}
				if listings++; listings == 5 {
					replace(t, log, "merged")
				}
			})
			target := targetAt(t, NewFS(ctx, FSOptions{}), log)
			if err := os.Rename(log, log+".swap"); err != nil {
				t.Fatal(err)
			}
			var content string
			err := target.View(ctx, reach, func(now Viewed) error {
				content = contentOf(now.Target.File)
				return nil
			})
			if err != nil || content != "merged" {
				t.Errorf("reach %d: %q, %v", reach, content, err)
			}
		}
	})
}

func TestViewsOfManyNamedLogsListOnceAndKeepFewFilesOpen(t *testing.T) {
	var names []string
	for base := range int64(200) {
		names = append(names, FileName(base, KindLog), FileName(base, KindOffsetIndex))
	}
	path := written(t, names...)
	locktest.Hold(t, filepath.Dir(path))
	listings := 0
	fsys := NewFS(WithAccessHook(t.Context(), func(accessed string) {
		if accessed == path {
			listings++
		}
	}), FSOptions{})
	var targets []*Target
	for base := range int64(150) {
		targets = append(targets, targetAt(t, fsys, filepath.Join(path, FileName(base, KindLog))))
	}
	before := heldFiles.Load()
	var mostHeld int64
	for now, err := range Views(t.Context(), targets, OwnSegments) {
		if err != nil || contentOf(now.Target.File) != now.Target.File.Name {
			t.Fatal(now.Target, err)
		}
		mostHeld = max(mostHeld, heldFiles.Load()-before)
	}
	if opens := fsys.Counts().Opens; listings != 1 || opens != int64(len(targets)) || mostHeld > mostNamesInView || heldFiles.Load() != before {
		t.Errorf("%d listings and %d opens, with up to %d files at once", listings, opens, mostHeld)
	}
}
