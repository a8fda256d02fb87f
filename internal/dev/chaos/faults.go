package chaos

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// site is where a fault strikes: a batch in a log of a replica.
type site struct {
	*Day
	replica *Replica
	logs    []string
	log     string
	data    []byte
	batch   stored
}

// fault returns the path that it has changed, or "" if it doesn't fit the site.
type fault struct {
	name   string
	strike func(s *site) string
}

var logFaults = []fault{
	{"a bit flips", func(s *site) string { return s.flip(batchtest.PosAttributes, len(s.batch.data)) }},
	{"a bit of a length flips", func(s *site) string { return s.flip(batchtest.PosLength, batchtest.PosLeaderEpoch) }},
	{"a bit of an offset flips", func(s *site) string {
		if s.batch.first < s.replica.cleanedTo {
			return "" // among the cleaner's gaps, nothing shows the right one
		}
		return s.flip(batchtest.PosLength-2, batchtest.PosLength)
	}},
	{"garbage", func(s *site) string {
		copy(s.batch.data[batchtest.PosAttributes+s.dice.IntN(len(s.batch.data)-30):], batchtest.Noise(s.dice.Uint64(), 40))
		return s.write(s.log, s.data)
	}},
	{"zeros", func(s *site) string {
		from := s.batch.position + 12 + s.dice.IntN(len(s.batch.data)-20)
		clear(s.data[from:min(len(s.data), s.batch.position+len(s.batch.data)+20)])
		return s.write(s.log, s.data)
	}},
	{"a batch is zeroed in all replicas", func(s *site) string {
		for _, r := range s.replica.partition.Replicas {
			for _, log := range raw.Files(r.Path, ".log") {
				s.write(log, bytes.ReplaceAll(raw.Read(log), s.batch.data, make([]byte, len(s.batch.data))))
			}
		}
		return s.log
	}},
	{"a log is cut", func(s *site) string { return s.write(s.log, s.data[:s.batch.position+30*s.dice.IntN(2)]) }},
	{"a torn tail", func(s *site) string {
		last := s.logs[len(s.logs)-1]
		s.remove(filepath.Join(s.replica.disk.path, raw.CleanMarker))
		return s.write(last, append(raw.Read(last), batchtest.OneRecord(s.replica.end)[:13+s.dice.IntN(50)]...))
	}},
	{"a log is gone", func(s *site) string { return s.removeSegments(func(file string) bool { return file == s.log }) }},
	{"a segment is gone", func(s *site) string {
		return s.removeSegments(func(file string) bool { return raw.BaseOf(file) == raw.BaseOf(s.log) })
	}},
	{"an old backup", func(s *site) string {
		return s.removeSegments(func(file string) bool { return raw.BaseOf(file) >= raw.BaseOf(s.log) })
	}},
	{"a directory is gone", func(s *site) string {
		if s.leads() {
			return ""
		}
		return s.remove(s.replica.Path)
	}},
}

// quietFaults leave a file that looks valid by itself. They are only applied to clusters with a
// history.
var quietFaults = []fault{
	{"a bit of the last offset flips", func(s *site) string {
		s.log = s.logs[len(s.logs)-1]
		s.data = raw.Read(s.log)
		batches, end := split(s.data)
		if batches == nil || end < len(s.data) || batches[len(batches)-1].first < s.replica.cleanedTo {
			return ""
		}
		s.batch = batches[len(batches)-1]
		return s.flip(batchtest.PosLength-2, batchtest.PosLength)
	}},
	{"a batch is removed", func(s *site) string {
		return s.write(s.log, slices.Delete(s.data, s.batch.position, s.batch.position+len(s.batch.data)))
	}},
}

var fileFaults = []fault{
	{"an index is spoilt", func(s *site) string {
		return s.spoil(raw.Beside(s.log, pick(s.dice, []string{".index", ".timeindex", ".txnindex"})))
	}},
	{"a snapshot is spoilt", func(s *site) string { return s.spoil(pick(s.dice, raw.Files(s.replica.Path, ".snapshot"))) }},
	{"leader epochs are spoilt", func(s *site) string {
		if s.leads() && s.Diverged {
			return "" // the only proof of the history
		}
		return s.spoil(filepath.Join(s.replica.Path, raw.Epochs))
	}},
	{"a topic id is spoilt", func(s *site) string { return s.spoil(filepath.Join(s.replica.Path, topicIDFile)) }},
	{"a checkpoint is zeroed", func(s *site) string {
		name := pick(s.dice, []string{raw.RecoveryPoints, raw.HighWatermarks, raw.LogStarts, raw.CleanerOffsets})
		if !s.first(name) {
			return ""
		}
		return s.write(filepath.Join(s.replica.disk.path, name), make([]byte, 20))
	}},
	{"a foreign directory", func(s *site) string {
		path := filepath.Join(s.replica.disk.path, "lost+found")
		s.check(os.MkdirAll(path, 0o700))
		return path
	}},
	{"metadata is spoilt", func(s *site) string {
		if !s.first(metadataDir) {
			return ""
		}
		dir := filepath.Join(s.replica.disk.node.disks[0].path, metadataDir)
		if name := pick(s.dice, []string{"", "quorum-state", batchtest.FileName(0, ".log")}); name != "" || s.ZooKeeper {
			return s.spoil(filepath.Join(dir, name))
		}
		return s.remove(dir)
	}},
}

// Hurt causes one to six faults. Half of the later ones hit the same partition again.
func (d *Day) Hurt() {
	faults := slices.Concat(logFaults, fileFaults)
	if d.Lived {
		faults = slices.Concat(faults, quietFaults, quietFaults)
	}
	p := pick(d.dice, d.Partitions)
	for n := 1 + d.dice.IntN(6); len(d.Faults) < n; {
		if d.dice.IntN(2) == 0 {
			p = pick(d.dice, d.Partitions)
		}
		s := &site{Day: d, replica: pick(d.dice, p.Replicas)}
		s.logs = raw.Files(s.replica.Path, ".log")
		s.log = pick(d.dice, s.logs)
		s.data = raw.Read(s.log)
		batches, _ := split(s.data)
		if s.batch = pick(d.dice, batches); batches == nil {
			continue
		}
		f := pick(d.dice, faults)
		if path := f.strike(s); path != "" {
			d.Faults = append(d.Faults, f.name+": "+strings.TrimPrefix(path, d.Root))
		}
	}
	d.takeStock()
}

// CutPower lets all brokers crash. The newest log of most replicas then ends early or in zeros, or has a hole.
func (d *Day) CutPower() {
	for _, p := range d.Partitions {
		for _, r := range p.Replicas {
			s := &site{Day: d, replica: r}
			s.remove(filepath.Join(r.disk.path, raw.CleanMarker))
			s.logs = raw.Files(r.Path, ".log")
			s.log = s.logs[len(s.logs)-1]
			s.data = raw.Read(s.log)
			batches, _ := split(s.data)
			batch := pick(d.dice, batches)
			at := batch.position + pick(d.dice, []int{0, 30})
			switch d.dice.IntN(7) {
			case 0, 1:
				s.data = s.data[:at]
			case 2, 3:
				clear(s.data[at:])
			case 4, 5:
				clear(s.data[at : batch.position+len(batch.data)])
			default:
				continue
			}
			d.Faults = append(d.Faults, fmt.Sprintf("a power cut: %s at %d", strings.TrimPrefix(s.write(s.log, s.data), d.Root), at))
		}
	}
	d.takeStock()
}

func (s *site) leads() bool { return s.replica == s.replica.partition.Replicas[0] }

// first reports whether no fault has hit a file of this name yet, so another node has it.
func (s *site) first(name string) bool { return !strings.Contains(strings.Join(s.Faults, "\n"), name) }

func (s *site) flip(from, to int) string {
	s.batch.data[from+s.dice.IntN(to-from)] ^= 1 << s.dice.IntN(8)
	return s.write(s.log, s.data)
}

// spoil removes a file, or fills it with zeros or garbage.
func (s *site) spoil(path string) string {
	size := len(raw.Read(path))
	switch how := s.dice.IntN(3); {
	case size == 0:
		return ""
	case how == 0:
		return s.remove(path)
	case how == 1:
		return s.write(path, make([]byte, size))
	}
	return s.write(path, batchtest.Noise(s.dice.Uint64(), size))
}

// removeSegments removes the chosen segment files, but never the first segment, whose loss looks
// like retention.
func (s *site) removeSegments(chosen func(file string) bool) string {
	if s.log == s.logs[0] {
		return ""
	}
	for _, file := range raw.Files(s.replica.Path, "") {
		if chosen(file) {
			s.remove(file)
		}
	}
	return s.log
}

func (s *site) write(path string, data []byte) string {
	s.check(os.WriteFile(path, data, 0o644))
	return path
}

func (s *site) remove(path string) string {
	s.check(os.RemoveAll(path))
	return path
}

// takeStock notes which records are intact in some replica.
func (d *Day) takeStock() {
	for _, p := range d.Partitions {
		p.intact = map[int64]bool{}
		for _, r := range p.Replicas {
			var data []byte
			for _, log := range raw.Files(r.Path, ".log") {
				data = append(data, raw.Read(log)...)
			}
			for _, b := range r.log {
				if !bytes.Contains(data, b.Encode()) {
					r.Hurt = r.Hurt || b.LastOffset() >= p.LogStart
				} else if b.BaseOffset < r.divergence {
					for _, record := range b.Records {
						p.intact[b.BaseOffset+int64(record.OffsetDelta)] = true
					}
				}
			}
		}
	}
}
