package logdir

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func contentOf(e *Entry) string {
	return string(Parse(e, func(r io.ReaderAt, size int64) ([]byte, error) { return io.ReadAll(io.NewSectionReader(r, 0, size)) }).Value)
}

// viewOf calls read with a view of one target.
func viewOf(ctx context.Context, target *Target, reach Reach, read func(Viewed) error) (err error) {
	for now, viewErr := range Views(ctx, []*Target{target}, reach) {
		if err = viewErr; err == nil {
			err = read(now)
		}
	}
	return err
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
			err := viewOf(ctx, target, reach, func(now Viewed) error {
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

func TestOnlyWhatWasAskedForIsNotedAsGone(t *testing.T) {
	for _, reach := range []Reach{WholePartition, OwnSegments} {
		path := written(t, log0, log5, log9)
		locktest.Hold(t, filepath.Dir(path))
		fsys := NewFS(t.Context(), FSOptions{})
		target := targetAt(t, fsys, filepath.Join(path, log5))
		target.File.Partition() // lists the neighbours before retention deletes one
		remove(t, filepath.Join(path, log0))
		err := viewOf(t.Context(), target, reach, func(now Viewed) error {
			for _, log := range now.View.Logs() {
				contentOf(&log)
			}
			return nil
		})
		if gone := fsys.Gone(); err != nil || gone != nil {
			t.Errorf("reach %d: %q, %v", reach, gone, err)
		}
	}
}

func TestANamedLogIsNeverLeftOutForLackOfDescriptors(t *testing.T) {
	defer func(most int64) { maxHeldFiles = most }(maxHeldFiles)
	for room, want := range []string{"", log5} { // without room, it is an error
		maxHeldFiles = heldFiles.Load() + int64(room)
		path := written(t, log0, log5, log9)
		locktest.Hold(t, filepath.Dir(path))
		fsys := NewFS(t.Context(), FSOptions{})
		err := viewOf(t.Context(), targetAt(t, fsys, filepath.Join(path, log5)), WholePartition, func(now Viewed) error {
			replace(t, filepath.Join(path, log5), "merged")
			if got := contentOf(now.Target.File); got != want {
				t.Errorf("room for %d: it has %q", room, got)
			}
			f, _, err := now.Target.File.Open()
			if err != nil {
				return err
			}
			return f.Close()
		})
		if (err != nil) != (want == "") || IsDeletedByBroker(err) || fsys.Gone() != nil {
			t.Errorf("room for %d: %v, and %q is gone", room, err, fsys.Gone())
		}
	}
}
