package remote_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/remote"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// machines are the log dirs of brokers 1 to 3.
type machines struct {
	*testing.T
	root string
}

func (m machines) dir(node int) string    { return filepath.Join(m.root, fmt.Sprint("n", node)) }
func (m machines) digest(node int) string { return m.dir(node) + ".kfd" }

func (m machines) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m machines) read(path string) []byte {
	data, err := os.ReadFile(path)
	m.must(err)
	return data
}

func (m machines) clone() machines {
	root := m.TempDir()
	m.must(fixture.CopyTree(root, m.root))
	return machines{m.T, root}
}

func (m machines) glob(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(m.root, pattern))
	m.must(err)
	return paths
}

// useZooKeeper removes all that says who has replicas, and who may lead.
func (m machines) useZooKeeper() {
	for _, path := range slices.Concat(m.glob("*/__cluster_metadata-0"), m.glob("*/bootstrap.checkpoint"), m.glob("*/*/partition.metadata")) {
		m.must(os.RemoveAll(path))
	}
	for node := 1; node <= 3; node++ {
		m.must(os.WriteFile(filepath.Join(m.dir(node), "meta.properties"), fmt.Appendf(nil, "version=0\nbroker.id=%d\n", node), 0o644))
	}
}

// hurt damages one log of a partition on any broker.
func (m machines) hurt(r *rand.Rand, partition string) {
	logs := m.glob("*/" + partition + "/*.log")
	if len(logs) == 0 {
		return
	}
	log := logs[r.IntN(len(logs))]
	data := m.read(log)
	fault, at := r.IntN(6), r.IntN(len(data)+1)
	m.Logf("fault %d at position %d of %s", fault, at, log[len(m.root):])
	switch fault {
	case 0:
		m.must(os.RemoveAll(filepath.Dir(log)))
	case 1:
		m.must(os.Remove(log))
	case 2: // a crash
		m.must(errors.Join(os.Truncate(log, int64(at)), os.RemoveAll(filepath.Join(log, "..", "..", ".kafka_cleanshutdown"))))
	default:
		copy(data[at:], batchtest.Noise(r.Uint64(), 100))
		m.must(os.WriteFile(log, data, 0o644))
	}
}

// batches returns the offset and checksum of each batch with records, by replica.
func (m machines) batches() map[string][]string {
	all := make(map[string][]string)
	for _, log := range m.glob("*/*/*.log") {
		data, replica := m.read(log), filepath.Dir(log[len(m.root):])
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if err != nil {
				all[replica] = append(all[replica], "damage")
			} else if b.Count > 0 {
				all[replica] = append(all[replica], fmt.Sprint(b.Offset, b.CRC))
			}
		}
	}
	return all
}

func (m machines) plan() *repair.Plan {
	plan, err := repair.Read(m.Context(), storetest.Open(m, m.glob("n?")...), repair.Options{})
	m.must(err)
	return plan
}

// followers returns the replicas that can't lead. Whether one is filled, moved away or left to
// the start depends on whether its leader was repaired before it.
func (m machines) followers() (replicas []string) {
	cluster, err := survey.Read(m.Context(), storetest.Open(m, m.glob("n?")...), survey.Sources{}, facts.Options{})
	m.must(err)
	for _, p := range cluster.Partitions {
		for _, r := range p.Local() {
			if !r.MayLead() && !p.Name.IsMetadata() {
				replicas = append(replicas, strings.TrimPrefix(r.Path, m.root))
			}
		}
	}
	return replicas
}

func (m machines) writeDigest(node int) {
	_, err := remote.Write(m.Context(), storetest.Open(m, m.dir(node)), m.digest(node), m.must)
	m.must(err)
}

func (m machines) apply(s *store.Store, o repair.Options) {
	noSyncs := journal.Options{Fault: func(_, _ string) error { return nil }}
	_, err := repair.Apply(m.Context(), s, o, m.TempDir(), noSyncs)
	m.must(err)
}

// repairApart repairs each machine with nothing but the digests and the segments that
// its plan names. It returns the number of these.
func (m machines) repairApart() (fetched int) {
	for node := 1; node <= 3; node++ {
		m.writeDigest(node)
	}
	for node := 1; node <= 3; node++ {
		s, from := storetest.Open(m, m.dir(node)), m.TempDir()
		brokers, err := remote.Load(s, m.glob("*.kfd"), m.Errorf)
		m.must(err)
		o := repair.Options{Remote: brokers}
		plan, err := repair.Read(m.Context(), s, o)
		m.must(err)
		for _, d := range plan.Decisions {
			for _, segment := range d.Fetch {
				to := filepath.Join(from, strings.TrimPrefix(filepath.FromSlash(segment.Path), m.root))
				m.must(errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, m.read(segment.Path), 0o644)))
				o.From = []string{from}
				fetched++
			}
		}
		if len(plan.Steps)+len(o.From) > 0 {
			m.apply(s, o)
			m.writeDigest(node)
		}
	}
	return fetched
}

// plainDays is how many of the days run without the tag long.
const plainDays = 3

func TestApartEqualsTogether(t *testing.T) { apartEqualsTogether(t, 0, plainDays) }

// Machines that exchange only digests and the named segments end with the batches that
// one repair of all log dirs gives them.
func apartEqualsTogether(t *testing.T, firstSeed, endSeed uint64) {
	fetched := 0
	state := fixture.State(t, "kraft", "a/clean")
	for seed := firstSeed; seed < endSeed; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed+10, 28))
			apart := machines{t, filepath.Join(state, "a", "clean")}.clone()
			if seed%2 == 1 {
				apart.useZooKeeper()
			}
			for _, partition := range []string{"three-0", "three-1", "pair-0", "txn-0"} {
				for range r.IntN(4) {
					apart.hurt(r, partition)
				}
			}
			apart.hurt(r, "__cluster_metadata-0")
			together := apart.clone()
			together.apply(storetest.Open(t, together.glob("n?")...), repair.Options{})
			fetched += apart.repairApart()
			want, got := together.batches(), apart.batches()
			followers := apart.followers()
			for _, follower := range slices.Concat(together.followers(), followers) {
				delete(want, follower)
				delete(got, follower)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("-together +apart:\n%s", diff)
			}
			// A follower that fetches its records again would be filled if another copy were at hand.
			fillsFollower := func(s *planned.Step) bool {
				return s.Kind == planned.WriteLog && slices.Contains(followers, strings.TrimPrefix(s.Path, apart.root))
			}
			if steps := slices.DeleteFunc(apart.plan().Steps, fillsFollower); len(steps) > len(together.plan().Steps) {
				t.Errorf("a step is left: %+v", steps[0])
			}
		})
	}
	if fetched == 0 {
		t.Error("no day needed a segment of another machine")
	}
}
