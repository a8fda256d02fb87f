package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file puts several faults into one replica, and has what an operator can learn from the rest of the cluster.

// StopAll leaves the files as a clean shutdown or a crash of each broker does. After a crash, the recovery point is at
// the beginning of the active segment, and no snapshot has the end of the log.
func (d *Day) StopAll(clean bool) {
	for _, n := range d.Nodes {
		for _, disk := range n.disks {
			d.check(os.RemoveAll(filepath.Join(disk.path, raw.CleanMarker)))
			d.writeLogDir(disk, clean)
			if !clean {
				d.crash(disk)
			}
		}
	}
}

func (d *Day) crash(disk *disk) {
	var points []batchtest.TopicPartitionOffset
	for _, r := range disk.replicas {
		logs := raw.Files(r.Path, ".log")
		points = append(points, batchtest.TopicPartitionOffset{Topic: r.partition.Topic, Offset: raw.BaseOf(logs[len(logs)-1])})
		d.check(os.RemoveAll(filepath.Join(r.Path, batchtest.FileName(r.end, ".snapshot"))))
	}
	d.check(os.WriteFile(filepath.Join(disk.path, raw.RecoveryPoints), batchtest.OffsetCheckpoint(points...), 0o644))
}

// segmentFaults concern one replica, and leave its broker's kind of shutdown as it is.
var segmentFaults = slices.Concat(
	named(logFaults, "a bit flips", "garbage", "zeros", "a log is cut", "a log is gone", "a segment is gone"),
	[]fault{
		{"the end is torn", func(s *site) string { return s.inActiveLog(func(log []byte) []byte { return log[:len(log)-30] }) }},
		{"the end is zeroed", func(s *site) string {
			return s.inActiveLog(func(log []byte) []byte { return append(log[:len(log)-15], make([]byte, 15)...) })
		}},
		{"the last batch is gone", func(s *site) string {
			return s.inActiveLog(func(log []byte) []byte {
				batches, _ := split(log)
				return log[:batches[len(batches)-1].position]
			})
		}},
		{"the active log is emptied", func(s *site) string { return s.inActiveLog(func([]byte) []byte { return nil }) }},
	},
)

var derivedFaults = slices.Concat(
	named(fileFaults, "an index is spoilt", "a snapshot is spoilt", "leader epochs are spoilt"),
	[]fault{
		{"a .txnindex is gone", func(s *site) string { return s.editIndex(".txnindex", nil) }},
		{"an index lacks its last entry", func(s *site) string {
			sizes := map[string]int{".index": batchtest.IndexEntrySize, ".timeindex": batchtest.TimeIndexEntrySize, ".txnindex": batchtest.TxnIndexEntrySize}
			extension := pick(s.dice, []string{".index", ".timeindex", ".txnindex"})
			return s.editIndex(extension, func(index []byte) []byte { return index[:max(0, len(index)-sizes[extension])] })
		}},
		{"all entries of an .index point at its last batch", func(s *site) string {
			return s.editIndex(".index", func(index []byte) []byte {
				for entry := range slices.Chunk(index, batchtest.IndexEntrySize) {
					copy(entry[4:], index[len(index)-4:])
				}
				return index
			})
		}},
		{"the snapshots are gone", func(s *site) string {
			for _, file := range raw.Files(s.replica.Path, ".snapshot") {
				s.remove(file)
			}
			return s.replica.Path
		}},
	},
)

func named(faults []fault, names ...string) []fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !slices.Contains(names, f.name) })
}

// inActiveLog changes the newest log, if it begins with an intact batch.
func (s *site) inActiveLog(change func([]byte) []byte) string {
	active := s.logs[len(s.logs)-1]
	if batches, _ := split(raw.Read(active)); batches == nil {
		return ""
	}
	return s.write(active, change(raw.Read(active)))
}

// editIndex changes an index of the site's segment, or removes it if change is nil.
func (s *site) editIndex(extension string, change func([]byte) []byte) string {
	path := raw.Beside(s.log, extension)
	switch index := raw.Read(path); {
	case len(index) == 0:
		return ""
	case change == nil:
		return s.remove(path)
	default:
		return s.write(path, change(index))
	}
}

// HurtOne causes two or three faults in one replica. The first is usually in a log, and the second in another file.
func (d *Day) HurtOne(r *Replica) {
	const mostAttempts = 100 // the first faults may have left no batch to hit
	either := slices.Concat(segmentFaults, derivedFaults)
	sequence := [][]fault{segmentFaults, derivedFaults, either}[:2+d.dice.IntN(2)]
	if d.dice.IntN(4) == 0 {
		sequence[0] = either
	}
	for _, faults := range sequence {
		for range mostAttempts {
			if d.strike(r, pick(d.dice, faults)) {
				break
			}
		}
	}
	d.takeStock()
}

// strike causes a fault in a random segment of a replica, and reports whether it fitted there.
func (d *Day) strike(r *Replica, f fault) bool {
	s := &site{Day: d, replica: r, logs: raw.Files(r.Path, ".log")}
	s.log = pick(d.dice, s.logs)
	s.data = raw.Read(s.log)
	batches, _ := split(s.data)
	if batches == nil {
		return false
	}
	s.batch = pick(d.dice, batches)
	path := f.strike(s)
	if path != "" {
		d.Faults = append(d.Faults, f.name+": "+strings.TrimPrefix(path, d.Root))
	}
	return path != ""
}

// Config returns the server.properties of a node.
func (d *Day) Config(n *Node) string {
	roles := "broker"
	var voters []string
	for _, controller := range d.controllers() {
		voters = append(voters, fmt.Sprintf("%d@node%d:9093", controller.ID, controller.ID))
		if controller == n {
			roles = "broker,controller"
		}
	}
	return fmt.Sprintf("process.roles=%s\nnode.id=%d\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=%s\nlog.dirs=%s\n",
		roles, n.ID, strings.Join(voters, ","), filepath.ToSlash(strings.Join(n.Dirs(), ",")))
}

// Described returns the rows of kafka-topics.sh --describe once the other nodes run without one.
func (d *Day) Described(down *Node) string {
	return d.DescribedWhile(func(node int32) bool { return node != down.ID })
}

// DescribedWhile is like Described for any set of running nodes.
func (d *Day) DescribedWhile(isRunning func(node int32) bool) string {
	var rows strings.Builder
	for _, p := range d.Partitions {
		var replicas, running []string
		for _, r := range p.Replicas {
			replicas = append(replicas, fmt.Sprint(r.Node()))
			if isRunning(r.Node()) {
				running = append(running, fmt.Sprint(r.Node()))
			}
		}
		leader, inSync := "none", replicas
		if running != nil {
			leader, inSync = running[0], running
		}
		fmt.Fprintf(&rows, "Topic: %s Partition: 0 Leader: %s Replicas: %s Isr: %s Elr: LastKnownElr:\n",
			p.Topic, leader, strings.Join(replicas, ","), strings.Join(inSync, ","))
	}
	return rows.String()
}
