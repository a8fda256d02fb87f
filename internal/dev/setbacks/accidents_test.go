package setbacks

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// accidents damages the files of a single node at random.
type accidents struct {
	*singleNode
	random *rand.Rand
}

func newAccidents(t *testing.T, seed uint64) accidents {
	random := rand.New(rand.NewPCG(seed, 2))
	a := accidents{newSingleNode(t, random.IntN(2) == 0), random}
	a.downloads = random.IntN(2) == 0
	return a
}

// edit changes a file, and keeps its time.
func (a accidents) edit(accident, path string, change func([]byte) []byte) {
	a.history = append(a.history, accident+": "+path)
	info, err := os.Stat(path)
	must(a.T, err)
	must(a.T, os.WriteFile(path, change(read(a.T, path)), 0o644))
	must(a.T, os.Chtimes(path, info.ModTime(), info.ModTime()))
}

func (a accidents) remove(paths ...string) {
	for _, path := range paths {
		a.history = append(a.history, "deleted: "+path)
		must(a.T, os.RemoveAll(path))
	}
}

// spoil deletes, empties or zeroes a small file.
func (a accidents) spoil(path string) {
	switch a.random.IntN(3) {
	case 0:
		a.remove(path)
	case 1:
		a.edit("emptied", path, func([]byte) []byte { return nil })
	case 2:
		a.edit("zeroed", path, func(data []byte) []byte { return make([]byte, len(data)) })
	}
}

// loseEnd cuts a log, or turns its end into zeros.
func (a accidents) loseEnd(log string) {
	from := a.random.IntN(len(read(a.T, log)))
	if a.random.IntN(2) == 0 {
		a.edit(fmt.Sprint("cut at ", from), log, func(data []byte) []byte { return data[:from] })
		return
	}
	a.edit(fmt.Sprint("zeros from ", from), log, func(data []byte) []byte { return append(data[:from], make([]byte, len(data)-from)...) })
}

func (a accidents) filesOfSegment(log string) []string {
	return glob(a.T, strings.TrimSuffix(log, "log")+"*")
}

// expireUploaded does what local retention does first. The files keep these names for a minute, or until the next startup.
func (a accidents) expireUploaded(partition string) {
	for _, log := range a.files(partition, "*.log") {
		if number(a.T, filepath.Base(log)[:20]) >= a.original[partition].uploadsEnd {
			return
		}
		for _, path := range a.filesOfSegment(log) {
			a.history = append(a.history, "expired: "+path)
			must(a.T, os.Rename(path, strings.TrimSuffix(path, ".deleted")+".deleted"))
		}
	}
}

func (a accidents) harmTiered(partition string) {
	logs := slices.DeleteFunc(a.files(partition, "*.log"), func(log string) bool { return len(read(a.T, log)) == 0 })
	snapshots, epochs := a.files(partition, "*.snapshot"), a.files(partition, epochsFile)
	if len(logs) == 0 || snapshots == nil || epochs == nil {
		return // an earlier accident has left too little
	}
	anyLog := logs[a.random.IntN(len(logs))]
	switch a.random.IntN(10) {
	case 0, 1, 2:
		a.spoil(epochs[0])
	case 3, 4:
		a.spoil(snapshots[a.random.IntN(len(snapshots))])
	case 5:
		a.remove(snapshots[:1+a.random.IntN(len(snapshots))]...)
	case 6:
		a.remove(a.filesOfSegment(anyLog)...)
	case 7:
		a.edit("emptied", anyLog, func([]byte) []byte { return nil })
	case 8:
		a.loseEnd(anyLog)
	case 9:
		a.expireUploaded(partition)
		if left := a.files(partition, "*.log"); len(left) > 1 {
			a.remove(a.filesOfSegment(left[0])...)
		}
	}
}

func TestTieringGoesOnAfterAnyAccident(t *testing.T) {
	for seed := range fixture.Seeds(t, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			a := newAccidents(t, seed)
			partitions := slices.Sorted(maps.Keys(a.original))
			var untouched []string
			for _, partition := range partitions {
				count := []int{0, 1, 1, 2}[a.random.IntN(4)]
				for range count {
					a.harmTiered(partition)
				}
				if count == 0 {
					untouched = append(untouched, partition)
				}
			}
			a.followAdvice()
			for _, partition := range partitions {
				a.cutTornEnd(partition)
				a.checkUploads(partition)
				a.checkRecords(partition)
			}
			if i := slices.IndexFunc(untouched, func(partition string) bool { return a.named[partition] }); i >= 0 {
				t.Errorf("a false alarm in %s", untouched[i])
			}
		})
	}
}

func TestTheListOfUploadsIsReadToItsEndAfterAnyAccident(t *testing.T) {
	for seed := range fixture.Seeds(t, 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			a := newAccidents(t, seed)
			a.downloads = false
			partition := fmt.Sprint(uploadsTopic, "-", a.random.IntN(3))
			log := a.files(partition, "*.log")[0]
			switch a.random.IntN(5) {
			case 0:
				a.remove(filepath.Dir(log))
			case 1:
				a.remove(log)
			default:
				a.loseEnd(log)
			}
			a.followAdvice()
			a.cutTornEnd(partition)
			a.checkListOfUploads(partition)
		})
	}
}

func TestAHealthyTieredNodeRaisesNoAlarm(t *testing.T) {
	for _, crashed := range []bool{false, true} {
		n := newSingleNode(t, crashed)
		if answer := n.status(); answer.Start != "yes" || len(answer.Damage) > 0 {
			t.Errorf("crashed %t: %+v", crashed, answer)
		}
		for _, disk := range n.disks() {
			objects := n.run("status", disk)
			for _, row := range objects[len(objects)-1].Damage {
				if _, isTiered := n.original[row.Partition]; isTiered && exists(filepath.Join(disk, row.Partition)) {
					t.Errorf("crashed %t: an alarm in %s with only one disk", crashed, row.Partition)
				}
			}
		}
	}
}
