package aged

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// File returns the path of a file of the replica. "229.log" is short for the name with twenty digits.
func (r *Replica) File(name string) string {
	if digits, _, _ := strings.Cut(name, "."); name != "" && '0' <= name[0] && name[0] <= '9' {
		name = strings.Repeat("0", 20-len(digits)) + name
	}
	return filepath.Join(r.Path, name)
}

func (r *Replica) note(verb, name string, numbers ...int) {
	r.cluster.Faults = append(r.cluster.Faults, fmt.Sprintf("%s %d:%s/%s %v", verb, r.Node, r.Partition, name, numbers))
}

// change rewrites a file, unless an earlier fault has removed it.
func (r *Replica) change(name string, edit func([]byte) []byte) {
	if path := r.File(name); raw.Exists(path) {
		r.cluster.check(os.WriteFile(path, edit(raw.Read(path)), 0o644))
	}
}

func part(data []byte, position, size int) []byte {
	return data[min(position, len(data)):min(position+size, len(data))]
}

// Zero overwrites bytes of a file with zeros.
func (r *Replica) Zero(name string, position, size int) {
	r.note("zero", name, position, size)
	r.change(name, func(data []byte) []byte { clear(part(data, position, size)); return data })
}

// Garble overwrites bytes of a file with noise.
func (r *Replica) Garble(name string, position, size int) {
	r.note("garble", name, position, size)
	r.change(name, func(data []byte) []byte {
		garbled := part(data, position, size)
		copy(garbled, batchtest.Noise(uint64(position), len(garbled)))
		return data
	})
}

// Flip flips a bit of a file.
func (r *Replica) Flip(name string, position, bit int) {
	r.note("flip", name, position, bit)
	r.change(name, func(data []byte) []byte {
		if position < len(data) {
			data[position] ^= 1 << bit
		}
		return data
	})
}

// Cut removes bytes from a file.
func (r *Replica) Cut(name string, position, size int) {
	r.note("cut", name, position, size)
	r.change(name, func(data []byte) []byte {
		return slices.Delete(data, min(position, len(data)), min(position+size, len(data)))
	})
}

// Remove removes the files that match a pattern; "" is the whole directory.
func (r *Replica) Remove(pattern string) {
	r.note("remove", pattern)
	paths, err := filepath.Glob(r.File(pattern))
	r.cluster.check(err)
	for _, path := range paths {
		r.cluster.check(os.RemoveAll(path))
	}
}

// RemoveBatch cuts a random batch out of a log, and leaves no trace in that file.
func (r *Replica) RemoveBatch(dice *rand.Rand) {
	logs := raw.Files(r.Path, ".log")
	log := logs[dice.IntN(len(logs))]
	if batches, _ := split(raw.Read(log)); batches != nil {
		b := batches[dice.IntN(len(batches))]
		r.Cut(fmt.Sprint(raw.BaseOf(log), ".log"), int(b.Position), len(b.Data))
	}
}

// ZeroBatch overwrites the first batch that reaches an offset with zeros, from its attributes on.
func (r *Replica) ZeroBatch(offset int64) {
	const attributes = 21
	for _, log := range raw.Files(r.Path, ".log") {
		batches, _ := split(raw.Read(log))
		if i := slices.IndexFunc(batches, func(b *batch) bool { return b.LastOffset() >= offset }); i >= 0 {
			r.Zero(filepath.Base(log), int(batches[i].Position)+attributes, len(batches[i].Data)-attributes)
			return
		}
	}
}

// FlipLastOffset flips a bit in the base offset of the newest log's last batch, and reports
// whether there is one.
func (r *Replica) FlipLastOffset(bit int) bool {
	logs := raw.Files(r.Path, ".log")
	if len(logs) == 0 {
		return false
	}
	newest := logs[len(logs)-1]
	batches, _ := split(raw.Read(newest))
	if batches != nil {
		r.flipOffset(newest, batches[len(batches)-1], bit)
	}
	return batches != nil
}

func (r *Replica) flipOffset(log string, b *batch, bit int) {
	r.Flip(filepath.Base(log), int(b.Position)+7-bit/8, bit%8)
}

// Expire deletes the segments that begin below an offset, as retention does.
func (r *Replica) Expire(offset int64) {
	for _, log := range raw.Files(r.Path, ".log") {
		if raw.BaseOf(log) < offset {
			r.Remove(fmt.Sprint(raw.BaseOf(log), ".*"))
		}
	}
	if left := raw.Files(r.Path, ".log"); left != nil {
		offset = raw.BaseOf(left[0])
	}
	r.beginEpochsAt(offset)
}

// beginEpochsAt drops the leader epochs below a new log start, as a broker does (LeaderEpochFileCache.truncateFromStart).
func (r *Replica) beginEpochsAt(logStart int64) {
	rows, _ := raw.Rows(r.File(raw.Epochs))
	var lines []string
	for _, row := range rows {
		start := raw.Number(row[1])
		if start <= logStart {
			lines = nil
		}
		lines = append(lines, fmt.Sprintf("%s %d\n", row[0], max(start, logStart)))
	}
	r.change(raw.Epochs, func([]byte) []byte { return fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, "")) })
}

// tear appends the beginning of another batch to a log.
func (r *Replica) tear(name string, size int) {
	r.note("tear", name, size)
	r.change(name, func(data []byte) []byte {
		batches, _ := split(data)
		if batches == nil {
			return data
		}
		last := batches[len(batches)-1]
		next := append(binary.BigEndian.AppendUint64(nil, uint64(last.LastOffset()+1)), last.Data[8:len(last.Data)-1]...)
		return append(data, part(next, 0, size)...)
	})
}

// Restore puts back the directory from the earliest copy of the Elections.
func (r *Replica) Restore() {
	r.note("restore", "")
	c, early := r.cluster, r.cluster.Backup().Name
	c.check(os.RemoveAll(r.Path))
	for _, dir := range []string{"data", "data2"} {
		backup := fmt.Sprintf("%s/b%d/%s/%s", early, r.Node, dir, r.Partition)
		lay(c.tb, filesBelow(c.tb, Elections, backup), r.Path)
	}
	r.restored = r.Load()
}

// Hurt injects one random fault. witnessed means that another replica can reveal a loss. Otherwise
// it only injects faults that the replica's own files show.
func (r *Replica) Hurt(dice *rand.Rand, witnessed bool) { r.hurt(dice, witnessed, witnessed) }

// HurtAsADisk is Hurt without the removal of a whole batch. Only an intact copy can show that.
func (r *Replica) HurtAsADisk(dice *rand.Rand, witnessed bool) { r.hurt(dice, witnessed, false) }

func (r *Replica) hurt(dice *rand.Rand, witnessed, removesBatches bool) {
	const sector, page, rest = 512, 4096, 1 << 30
	logs := slices.DeleteFunc(raw.Files(r.Path, ".log"), func(log string) bool { return len(raw.Read(log)) <= 70 })
	if len(logs) == 0 {
		return
	}
	file, lastFile := logs[dice.IntN(len(logs))], logs[len(logs)-1]
	segment, last := fmt.Sprint(raw.BaseOf(file)), fmt.Sprint(raw.BaseOf(lastFile), ".log")
	log, at, lastAt := segment+".log", dice.IntN(len(raw.Read(file))), dice.IntN(len(raw.Read(lastFile)))
	badSector, garbage := func() { r.Zero(log, at/sector*sector, sector) }, func() { r.Garble(log, at, 40) }
	menu := []func(){
		badSector, badSector, badSector, badSector, garbage, garbage,
		func() { r.Zero(log, at/page*page, page) },
		func() { r.Flip(log, at, dice.IntN(8)) },
		func() { r.Cut(log, at, rest) },
		func() { r.Remove(log) },
		func() { r.Remove("") },
		func() { r.Garble(segment+".index", 0, page) },
		func() { r.Garble(segment+".timeindex", 0, page) },
		func() { r.Garble(segment+".snapshot", 0, page) },
		func() { r.Zero(segment+".txnindex", 0, rest) },
		func() { r.Remove(segment + ".txnindex") },
		func() { r.Zero(raw.Epochs, 0, rest) },
		func() { r.Remove(raw.Epochs) },
		func() { r.Zero("partition.metadata", 0, rest) },
	}
	if batches, _ := split(raw.Read(lastFile)); batches != nil {
		menu = append(menu, func() { r.flipOffset(lastFile, batches[len(batches)-1], 12) })
	}
	if r.cluster.Crashed(r.Path) {
		menu = append(menu,
			func() { r.tear(last, 13+dice.IntN(57)) },
			func() { r.Cut(last, lastAt, rest) },
			func() { r.Zero(last, lastAt/sector*sector, rest) })
	}
	if removesBatches {
		menu = append(menu, func() { r.RemoveBatch(dice) })
	}
	if witnessed && raw.BaseOf(file) > 0 {
		menu = append(menu, func() { r.Remove(segment + ".*") })
	}
	if witnessed && r.cluster.Life == Elections {
		menu = append(menu, r.Restore)
	}
	menu[dice.IntN(len(menu))]()
}
