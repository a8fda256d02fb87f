//go:build long

package setbacks

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// A usual run gives each setback that loses a record to kafsck with one of the inputs. With KAFSCK_SEEDS, it tries
// every setback with every input.
func TestNoYesLosesARecord(t *testing.T) {
	eachScene(t, func(s *scene) {
		random := rand.New(rand.NewPCG(1, 0))
		setbacks := slices.Concat(s.largeSetbacks(), s.segmentSetbacks())
		harmful := 0
		for _, b := range setbacks {
			undo := s.apply(b)
			loss := s.firstLoss()
			if loss != "" {
				harmful++
			}
			inputs := s.inputs()
			chosen := random.IntN(len(inputs))
			for i, in := range inputs {
				isTried := fixture.SeedsAreSet() || (loss != "" && i == chosen)
				if isTried && s.status(in).Start == "yes" && loss != "" {
					s.Errorf("%s, by %s: yes, but startup loses %s", b.name, in, loss)
				}
			}
			undo()
		}
		s.Logf("%d of %d setbacks lose records", harmful, len(setbacks))
		if harmful < len(setbacks)/5 {
			s.Error("too few setbacks lose records for this test to show anything")
		}
	})
}

// A broker may start if it is undamaged, and also after somebody has deleted segments that were uploaded.
func TestYesWithoutDamage(t *testing.T) {
	eachScene(t, func(s *scene) {
		harmless := []setback{{name: "undamaged"}}
		for _, p := range s.partitions {
			if len(p.remote) > 0 {
				oldest := s.matching(brokerDir(2), "*", p.name, "*.log")[0]
				harmless = append(harmless,
					setback{name: "without " + oldest, paths: []string{oldest}},
					setback{name: "without the segment of " + oldest, paths: s.filesOfSegments(oldest)},
				)
			}
		}
		// DeleteRecords has advanced the log start of a tiered topic since.
		oldStarts := s.matching(brokerDir(2), "d1", "log-start-offset-checkpoint")
		harmless = append(harmless, setback{name: "old log starts", paths: oldStarts, source: firstStop})
		for _, b := range harmless {
			undo := s.apply(b)
			if loss := s.firstLoss(); loss != "" {
				s.Errorf("%s: the reference loses %s", b.name, loss)
			}
			for _, in := range s.inputs() {
				if a := s.status(in); a.Start != "yes" {
					s.Errorf("%s, by %s: %v", b.name, in, a)
				}
			}
			undo()
		}
	})
}

// If all disks are set back together, they agree with each other, and the --leaders file may agree with them too. The
// screen must then say that its yes doesn't hold for a snapshot.
func TestAllDisksFromASnapshot(t *testing.T) {
	eachScene(t, func(s *scene) {
		for _, stop := range s.earlier {
			undo := s.apply(setback{paths: []string{brokerDir(2)}, source: stop})
			if s.firstLoss() == "" {
				s.Errorf("from %s: the reference loses nothing", stop)
			}
			for _, in := range s.inputs() {
				screen := s.run(append([]string{"status"}, s.arguments(in)...)...)
				warns := bytes.Contains(screen, []byte("from a snapshot or a backup, first compare"))
				mayPass := stop == firstStop && in != withDigest && warns
				if s.status(in).Start == "yes" && !mayPass {
					s.Errorf("from %s, by %s:\n%s", stop, in, screen)
				}
			}
			undo()
		}
	})
}
