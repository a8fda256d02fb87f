package disk

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/dirs"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Full is a full disk.
type Full struct {
	Dir *facts.LogDir
	// Path is the log dir, or a partition of it that is on a disk of its own.
	Path string
	// Fits means that the disk has enough room for the files that the steps write. Relieved means that, in addition,
	// the steps move directories off the disk. Measure sets both.
	Fits, Relieved bool
}

// FullDisks are all full disks of a run.
type FullDisks []Full

// FindFull returns the full disks among the log dirs.
func FindFull(report *facts.Report) (full FullDisks) {
	for _, dir := range report.Dirs {
		for _, f := range dirs.Faults(report, dir) {
			if f.Code == finding.DiskFull {
				full = append(full, Full{Dir: dir, Path: f.File})
			}
		}
	}
	return full
}

// Dirs returns the log dirs that have a full disk.
func (full FullDisks) Dirs() (dirs []*facts.LogDir) {
	for _, disk := range full {
		dirs = append(dirs, disk.Dir)
	}
	return dirs
}

// WithRoom adds to an instruction that OUT must be on another file system, if it runs a repair and a disk is full.
func (full FullDisks) WithRoom(step advice.Step) advice.Step {
	if full != nil && step.Repairs() {
		step.Instruction += "; OUT must be on another file system"
	}
	return step
}

// RoomFirst returns the advice to make room if a disk is too full even for the repair, or else the zero Step.
func (full FullDisks) RoomFirst(commands suggest.Commands) advice.Step {
	for _, disk := range full {
		if !disk.Fits {
			return advice.Do("the steps need more room: grow the volume, or list what can be deleted", commands.FreeSpace(disk.Path))
		}
	}
	return advice.Step{}
}

// Decision returns the decision about the disk, or nil.
func (disk Full) Decision(decisions []*decision.Decision) *decision.Decision {
	if i := slices.IndexFunc(decisions, func(d *decision.Decision) bool { return d.Code == finding.DiskFull && d.Path == disk.Path }); i >= 0 {
		return decisions[i]
	}
	return nil
}

// Measure estimates whether the steps and the new checkpoints fit on the disk, if the old files are kept on another one.
// The exact check comes when the repair is applied, once the new files are built.
func (disk *Full) Measure(fsys *logdir.FS, steps []*planned.Step, checkpoints []journal.Change) {
	dir, path := disk.Dir, disk.Path
	m := &place.Meter{Space: fsys.Space}
	file := func(bytes int64) place.Use {
		return m.Takes(place.Copy{Path: filepath.Join(path, "new"), Tree: place.Tree{{Size: max(1, bytes)}}})
	}
	var moves, writes []place.Use
	for _, s := range steps {
		switch {
		case s.Kind == planned.Chown || !m.SameDisk(path, s.Path): // it neither takes nor frees room on this disk
		case !s.MovesWholePath(): // it writes s.Bytes, or only moves some of the files in s.Path
			writes = append(writes, file(s.Bytes))
		default: // it moves all of s.Path away
			if tree, _ := place.Scan(s.Path); tree.IsDir() { // what can't be listed frees nothing
				moves = append(moves, m.Frees(s.Path, tree))
			}
		}
	}
	// Each new checkpoint replaces an old one of about its size. So they only need room for one more file, as large
	// as the largest of the log dir's own files.
	if len(checkpoints) > 0 && m.SameDisk(path, dir.Path) {
		var largest int64
		for _, e := range dir.Evidence.Listing.Files() {
			if e.ParsedName.Kind.About().InLogDir {
				largest = max(largest, e.Size)
			}
		}
		writes = append(writes, file(largest))
	}
	// Check applies the changes in order, so the writes can use the bytes and inodes that the moves have freed.
	disk.Fits = m.Check(slices.Concat(moves, writes)) == nil
	disk.Relieved = disk.Fits && moves != nil
}

// Room finds the ways to make room on a full disk.
type Room struct {
	Cluster    *survey.Cluster
	Partitions []*planned.Partition
	Elections  *refetch.Elections
	Commands   suggest.Commands
}

// Offer adds them to the general choices of the decision about a full disk.
func (room Room) Offer(d *decision.Decision, disk Full) {
	// If the full disk holds only one partition, moving other replicas frees nothing on it.
	if disk.Path != disk.Dir.Path {
		d.Recommended = advice.Do("grow the volume of this partition, or list what can be deleted there", room.Commands.FreeSpace(disk.Path))
		d.Choices = []advice.Step{d.Recommended}
		return
	}
	if move := room.moveLedReplicas(disk.Dir); !move.IsZero() {
		d.Choices = append(d.Choices, move)
		d.Recommended.Instruction = "grow the volume, or " + d.Recommended.Instruction
		d.Recommended.More = []advice.Step{move}
	}
	if disk.Relieved {
		d.Recommend(advice.ToRepair, room.Commands.Apply("repair first, because the replicas that it moves away free some space"))
		d.ShortAdvice = "repair first: that makes room"
	}
}

// moveLedReplicas returns the step that frees space by moving replicas that other brokers lead, or
// the step that finds these. It is the zero Step if there are none.
func (room Room) moveLedReplicas(dir *facts.LogDir) advice.Step {
	if led := room.ledElsewhere(dir); led != nil {
		return advice.MoveAway(led...).WithInstruction("or move these replicas, which running brokers lead, to an OUT on another disk. " +
			"The broker fetches them again, so lower their retention before you start it")
	}
	if room.Cluster.Leaders != nil || !room.sharesPartitions(dir) {
		return advice.Step{}
	}
	return advice.Do("if other brokers are running, you can also move replicas that they lead to another disk. This finds them",
		room.Commands.DescribeTopics()).Then(room.Commands.StatusWithLeaders())
}

// sharesPartitions reports whether a broker that may be running may lead a partition of the log dir.
func (room Room) sharesPartitions(dir *facts.LogDir) bool {
	brokerMayRun := len(room.Cluster.Unseen()) > 0 || room.Cluster.Unassigned() || room.Cluster.Report.BrokerRunning
	return len(dir.Replicas) > 0 && brokerMayRun
}

// roomToMake is how many bytes the advice for a full disk frees at a time.
const roomToMake = 1_000_000_000

// ledElsewhere returns the largest replicas of a log dir that the broker would fetch again
// from a running leader.
func (room Room) ledElsewhere(dir *facts.LogDir) (paths []string) {
	sizes := make(map[string]int64)
	for _, r := range planned.ReplicasIn(room.Partitions, dir) {
		p := r.Partition.Seen
		fetchedAgain := p.Verdict != nil && p.RunningLeader >= 0 && !r.Seen.MayLead() && room.Elections.MayMoveAway(r)
		if !fetchedAgain || len(r.Steps) > 0 || planned.IsLinkOrMount(r.Seen) {
			continue
		}
		paths = append(paths, r.Seen.Path)
		for _, e := range r.Seen.Listing.Files() {
			sizes[r.Seen.Path] += e.AllocatedBytes
		}
	}
	return largestToMove(paths, sizes)
}

// largestToMove sorts replicas by size, and returns the largest ones until their sizes add up to roomToMake. It
// returns at most triage.MostNamed, the limit for the paths in one suggested command.
func largestToMove(paths []string, sizes map[string]int64) []string {
	slices.SortStableFunc(paths, func(a, b string) int { return cmp.Compare(sizes[b], sizes[a]) })
	var freed int64
	for i, path := range paths {
		if i == triage.MostNamed || freed >= roomToMake {
			return paths[:i]
		}
		freed += sizes[path]
	}
	return paths
}
