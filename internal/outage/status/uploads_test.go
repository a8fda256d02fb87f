package status_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/sanity"
)

func TestAnUploadIsOnlyBlockedByASnapshotThatStaysMissing(t *testing.T) {
	const partition = "d1/plain00-1"
	const name = partition + "/00000000000000000" // the three digits of an offset follow
	for _, c := range []struct {
		name, capture string
		change        func(*scene)
		want          int
	}{
		{"after a clean shutdown", "stopped", func(s *scene) { s.Remove(name + "382.snapshot") }, 1},
		{"at a segment that is recovered", "killed", func(s *scene) { s.Remove(name + "382.snapshot") }, 0},
		{"before the recovery point", "killed", func(s *scene) { s.Remove(name + "339.snapshot") }, 1},
		{"at the end of the log", "stopped", func(s *scene) {
			s.Write(name+"421.log", "")
			s.Remove(name + "421.snapshot")
		}, 0},
		{"startup replays the last segment", "stopped", func(s *scene) {
			s.Remove(name + "382.snapshot")
			s.Remove(name + "421.snapshot")
		}, 0},
		{"startup deletes an emptied one", "stopped", func(s *scene) {
			s.Write(name+"421.log", "")
			for _, file := range s.Glob(partition + "/*.snapshot") {
				s.Write(file, "")
			}
		}, 1},
		{"beside a running broker", "killed", func(s *scene) {
			s.Remove(name + "339.snapshot")
			locktest.Hold(s.T, s.At("d1"))
		}, 0},
		{"in a partition that startup deletes", "stopped", func(s *scene) {
			s.Remove(name + "382.snapshot")
			s.Rename(partition, partition+".0123456789abcdef0123456789abcdef-delete")
		}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScene(t)
			s.Incident("uploads/"+c.capture, "d1", "d2")
			c.change(s)
			got := 0
			_, err := sanity.In(s.Open()).Check(s.Context(), sanity.Options{}, func(f *finding.Finding) error {
				if f.Code == finding.UploadBlocked {
					got++
				}
				return nil
			})
			if s.Must(err); got != c.want {
				t.Errorf("%d blocked uploads, want %d", got, c.want)
			}
		})
	}
}

// To rebuild an .index, startup deletes all later snapshots, and only writes those of the next and the last two segments again.
func TestAnIndexIsRebuiltBeforeStartupIfThatWouldBlockUploads(t *testing.T) {
	for _, capture := range []string{"stopped", "killed"} {
		for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
			s := newScene(t)
			s.Incident("uploads/"+capture, "d1", "d2")
			const index = "d2/young02-0/00000000000000000056.index"
			s.Remove(index)
			r := s.status(facts.Options{Depth: depth})
			if r.Start != facts.Later || firstReason(r) != finding.UploadBlocked {
				t.Fatalf("%s: %s: %s", capture, r.Start, r.Reason)
			}
			if p := r.Problems[0]; p.Action != advice.ToRebuildIndex || p.Finding.File != s.At(index) {
				t.Errorf("%s: the advice is %s for %s", capture, p.Action, p.Finding.File)
			}
		}
	}
}
