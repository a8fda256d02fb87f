package compare

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
)

// writeDamaged is like writeLog, but damages the batch at an offset. All batches must have the same size.
func writeDamaged(t *testing.T, log []entry, cleanedTo, at int64) string {
	t.Helper()
	dir := writeLog(t, log, cleanedTo)
	data, err := os.ReadFile(logIn(dir, 0))
	if err != nil {
		t.Fatal(err)
	}
	end := (slices.IndexFunc(log, func(e entry) bool { return e.offset == at }) + 1) * len(data) / len(log)
	copy(data[end-6:], "damage")
	if err := os.WriteFile(logIn(dir, 0), data, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestDamageHidesNoLossInAnotherReplica(t *testing.T) {
	const lost, cleanedTo = 10, 34
	log := uniqueKeys(0, 40)
	intact := writeLog(t, log, cleanedTo)
	lacking := writeLog(t, without(log, lost), cleanedTo)
	for at := range Offset(len(log)) {
		damaged := writeDamaged(t, log, cleanedTo, int64(at))
		for _, sets := range [][]string{{intact, lacking, damaged}, {intact, damaged, lacking}} {
			p := only(t, sets)
			blamesBoth := slices.Equal(p.Odd, []string{filepath.Join(sets[1], "t-0"), filepath.Join(sets[2], "t-0")})
			coversBoth := p.FirstOffset == min(at, lost) && p.LastOffset == max(at, lost)
			if p.Verdict != Lacks || p.Unproved || !blamesBoth || !coversBoth {
				t.Errorf("damage at %d: %s at %d-%d in %v", at, p.Verdict, p.FirstOffset, p.LastOffset, p.Odd)
			}
		}
	}
}

// The damage may be in the very record that explains why another replica lacks an older one.
func TestDamageDoesNotMakeCompactionLookLikeALoss(t *testing.T) {
	log := uniqueKeys(0, 40)
	for i := range log {
		log[i].key = fmt.Sprintf("k%03d", i%17)
	}
	compacted := cleaned(log, 34, true)
	check := func(at int64, intact, damaged string) {
		t.Helper()
		p := only(t, []string{intact, damaged})
		if p.Verdict != Lacks || len(p.KeepDeleted) > 0 || !slices.Equal(p.Odd, []string{filepath.Join(damaged, "t-0")}) {
			t.Errorf("damage at %d: %+v", at, p)
		}
	}
	for _, e := range log {
		check(e.offset, writeLog(t, compacted, 34), writeDamaged(t, log, 0, e.offset))
	}
	for _, e := range compacted {
		check(e.offset, writeLog(t, log, 0), writeDamaged(t, compacted, 34, e.offset))
	}
}

func TestAMissingReplicaHidesNoLossInAnotherReplica(t *testing.T) {
	log := uniqueKeys(0, 40)
	for _, cleanedTo := range []int64{0, 34} {
		dirs := []string{writeLog(t, log, cleanedTo), writeLog(t, without(log, 10), cleanedTo), writeLog(t, log, cleanedTo)}
		s := storetest.Open(t, dirs...)
		groups, err := match(openSets(t.Context(), s, func(err error) { t.Fatal(err) }))
		if err != nil {
			t.Fatal(err)
		}
		groups[0].replicas[0].at = absent
		p, err := groups[0].compare(t.Context(), s)
		if err != nil || p.FirstOffset != 10 || !slices.Equal(p.Odd, []string{dirs[0], filepath.Join(dirs[1], "t-0")}) {
			t.Errorf("cleaned to %d: %+v, %v", cleanedTo, p, err)
		}
	}
}
