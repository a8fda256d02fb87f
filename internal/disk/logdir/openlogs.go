package logdir

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// OpenLogs are the logs that a running broker had open at one moment. They show what somebody has deleted, replaced or
// moved behind its back.
type OpenLogs struct {
	// Known is false if the system doesn't show them. It is also false if the process has no log open at all, because
	// another process may then have them.
	Known bool
	// Deleted are the logs that somebody other than the broker has deleted, in the order of their places.
	Deleted []DeletedLog
	// LogDirs are the directories whose lock the broker has open, by the paths that it sees.
	LogDirs []string

	broker brokerlock.Process
	// deleted and deletedByDir index Deleted, and present has the paths of the logs that still have a name.
	deleted      map[segmentKey][]DeletedLog
	deletedByDir map[string][]DeletedLog
	present      map[segmentKey][]string
	// baseOffsets identifies the segments that the broker serves, deleted or not. Its keys are the names of their directories.
	baseOffsets map[string][]int64
	// pathsTried counts the paths that the calls of Relist have tried in turn so far.
	pathsTried int
}

// segmentKey identifies a log wherever its log dir is mounted.
type segmentKey struct {
	// partitionDir is the name of the log's directory, or "" if that isn't named like a partition.
	partitionDir string
	baseOffset   int64
}

func keyIn(dir string, baseOffset int64) segmentKey {
	if _, isPartition := ParsePartitionDir(dirname.Of(dir)); isPartition {
		return segmentKey{dirname.Of(dir), baseOffset}
	}
	return segmentKey{baseOffset: baseOffset}
}

// OpenLogsCache lists the open logs of each broker once, which takes a system call for each of its files and
// connections. The zero value is ready to use.
type OpenLogsCache struct {
	byProcess memo[*OpenLogs]
}

// Of returns the open logs of the broker that uses a log dir.
func (c *OpenLogsCache) Of(fsys *FS, logDir string) *OpenLogs {
	holder, err := fsys.holderOf(logDir)
	if err != nil {
		return new(OpenLogs)
	}
	return remember(&c.byProcess, strconv.Itoa(holder.PID), func() *OpenLogs { return openLogsOf(holder) })
}

func openLogsOf(holder brokerlock.Holder) *OpenLogs {
	if holder.PID == 0 {
		return new(OpenLogs)
	}
	logs, err := ListOpenLogs(brokerlock.Process{PID: holder.PID})
	// A process without the lock shows that /proc belongs to another PID namespace.
	if err != nil || len(logs.LogDirs) == 0 {
		return new(OpenLogs)
	}
	return logs
}

// OpenLogs is OpenLogsCache.Of for the advice after a check. The check itself has its own cache, so that the advice
// also knows of a log that was deleted meanwhile.
func (fsys *FS) OpenLogs(logDir string) *OpenLogs {
	fsys = cmp.Or(fsys, new(FS))
	return fsys.openLogs.Of(fsys, logDir)
}

// OpenLogsNow is FS.OpenLogs for a writer, which must not rely on the search of the readers.
func OpenLogsNow(logDir string) *OpenLogs {
	holder, _ := brokerlock.Of(logDir) // after an error, it names no process
	return openLogsOf(holder)
}

// OpenLogs is FS.OpenLogs for this log dir.
func (d *Dir) OpenLogs() *OpenLogs { return d.FS().OpenLogs(d.Path) }

// ListOpenLogs looks into a process.
func ListOpenLogs(broker brokerlock.Process) (*OpenLogs, error) {
	return listOpenLogs(broker, func(logs []*brokerlock.OpenFile) []*brokerlock.OpenFile { return logs })
}

// Relist is ListOpenLogs for a caller that must be quick, although the broker may have thousands of logs on a share. It finds
// every log that Linux marks as deleted, and those that it knows already. Of the others, each call tries the next few paths.
func (o *OpenLogs) Relist() (*OpenLogs, error) {
	const pathsPerCall = 64
	wasDeleted := make(map[string]bool)
	for _, log := range o.Deleted {
		wasDeleted[log.Descriptor] = true
	}
	now, err := listOpenLogs(o.broker, func(logs []*brokerlock.OpenFile) (chosen []*brokerlock.OpenFile) {
		for i, log := range logs {
			placeInQueue := (i + len(logs) - o.pathsTried%len(logs)) % len(logs)
			if placeInQueue < pathsPerCall || wasDeleted[log.Descriptor] {
				chosen = append(chosen, log)
			}
		}
		return chosen
	})
	if err == nil {
		now.pathsTried = o.pathsTried + pathsPerCall
	}
	return now, err
}

// listOpenLogs lets a function choose the logs whose paths it tries to open.
func listOpenLogs(broker brokerlock.Process, choose func([]*brokerlock.OpenFile) []*brokerlock.OpenFile) (*OpenLogs, error) {
	files, err := broker.OpenFiles()
	if err != nil {
		return nil, err
	}
	var unmarked []*brokerlock.OpenFile
	for i, file := range files {
		if mayBeUnmarked(file) {
			unmarked = append(unmarked, &files[i])
		}
	}
	if !broker.IsChrooted() {
		markUnreachable(choose(unmarked))
	}
	logs := &OpenLogs{
		LogDirs:      broker.LogDirs(files),
		broker:       broker,
		deleted:      make(map[segmentKey][]DeletedLog),
		deletedByDir: make(map[string][]DeletedLog),
		present:      make(map[segmentKey][]string),
		baseOffsets:  make(map[string][]int64),
	}
	for _, file := range files {
		if file.IsDeleted {
			logs.addDeleted(file)
		} else {
			logs.addPresent(file.Path)
		}
	}
	slices.SortStableFunc(logs.Deleted, func(a, b DeletedLog) int { return cmp.Compare(a.Place, b.Place) })
	return logs, nil
}

func (o *OpenLogs) addPresent(path string) {
	if baseOffset, isLog := baseOffsetInName(filepath.Base(path)); isLog {
		key := keyIn(filepath.Dir(path), baseOffset)
		o.present[key] = append(o.present[key], path)
		o.Known = true
		if !IsDiscardedByBroker(path) {
			o.addSegment(key)
		}
	}
}

func (o *OpenLogs) addSegment(key segmentKey) {
	o.baseOffsets[key.partitionDir] = append(o.baseOffsets[key.partitionDir], key.baseOffset)
}

func (o *OpenLogs) addDeleted(file brokerlock.OpenFile) {
	log, isLog := asDeletedLog(file)
	if !isLog {
		return
	}
	o.Known = true
	key := keyIn(filepath.Dir(log.Place), log.BaseOffset)
	o.addSegment(key)
	isListed := slices.ContainsFunc(o.deleted[key], log.isSameAs)
	if isListed || log.isBackInPlace() {
		return
	}
	o.deleted[key] = append(o.deleted[key], log)
	o.deletedByDir[key.partitionDir] = append(o.deletedByDir[key.partitionDir], log)
	o.Deleted = append(o.Deleted, log)
}

// NextBaseOffset returns the base offset of the broker's next segment after a deleted log, or −1 if that log is the newest.
func (o *OpenLogs) NextBaseOffset(log DeletedLog) int64 {
	next := int64(-1)
	for _, baseOffset := range o.baseOffsets[dirname.Of(filepath.Dir(log.Place))] {
		if baseOffset > log.BaseOffset && (next < 0 || baseOffset < next) {
			next = baseOffset
		}
	}
	return next
}

// Uses reports whether the broker has the log open that is at one of its own paths now.
func (o *OpenLogs) Uses(path string) bool {
	key := keyIn(filepath.Dir(path), ParseName(filepath.Base(path)).BaseOffset)
	return slices.Contains(o.present[key], path)
}

// IsReplaced reports whether the broker is still using a deleted log in place of a file. That is so after somebody has
// deleted a log, and has put a copy in its place.
func (o *OpenLogs) IsReplaced(file string) bool {
	key := keyIn(Parent(file), ParseName(filepath.Base(file)).BaseOffset)
	return slices.ContainsFunc(o.deleted[key], func(log DeletedLog) bool {
		return log.IsOpen() && log.Process.SeesAt(log.Place, file)
	})
}

// MovedAway returns where the broker sees an absent log now, or "" if it has no file open that can be that log.
func (o *OpenLogs) MovedAway(log string) string {
	name := ParseName(filepath.Base(log))
	if name.Kind != KindLog || !name.HasOffset {
		return ""
	}
	outsidePartitions := segmentKey{baseOffset: name.BaseOffset}
	for _, path := range slices.Concat(o.present[keyIn(Parent(log), name.BaseOffset)], o.present[outsidePartitions]) {
		if isRenamedByBroker := ParseName(filepath.Base(path)).Suffix != NoSuffix; !isRenamedByBroker {
			return path
		}
	}
	return ""
}

// IsLinkedCopy reports whether a directory whose lock the broker holds is none of its log dirs. That is so for a copy
// that cp -al has made, which shares .lock and all other files with the original.
func (o *OpenLogs) IsLinkedCopy(dir string) bool {
	mayBeSame := func(logDir string) bool {
		_, err := os.Stat(o.broker.Reach(logDir))
		return err != nil || o.broker.SeesAt(logDir, dir)
	}
	return len(o.LogDirs) > 0 && !slices.ContainsFunc(o.LogDirs, mayBeSame)
}

// LastCopiesIn returns the deleted logs of a partition directory that the broker still has open, and whose places have no
// copy. The directory needn't exist.
func (o *OpenLogs) LastCopiesIn(partitionDir string) (logs []DeletedLog) {
	if len(o.Deleted) == 0 {
		return nil
	}
	for _, log := range o.deletedByDir[dirname.Of(partitionDir)] {
		if o.broker.SeesAt(filepath.Dir(log.Place), partitionDir) && !log.MayHaveCopy() && log.IsOpen() {
			logs = append(logs, log)
		}
	}
	return logs
}

// PartitionsWithDeleted returns the names of the partition directories in which logs were deleted, in any log dir.
func (o *OpenLogs) PartitionsWithDeleted() []string {
	isOutsidePartitions := func(name string) bool { return name == "" }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.deletedByDir)), isOutsidePartitions)
}

// OnlyOldestAreDeleted reports whether each deleted log comes before all logs that are left of its partition, as when an
// operator has made room.
func (o *OpenLogs) OnlyOldestAreDeleted() bool {
	firstLeft := make(map[string]int64)
	for key := range o.present {
		if first, isKnown := firstLeft[key.partitionDir]; !isKnown || key.baseOffset < first {
			firstLeft[key.partitionDir] = key.baseOffset
		}
	}
	for key := range o.deleted {
		if first, isAnyLeft := firstLeft[key.partitionDir]; !isAnyLeft || key.baseOffset >= first {
			return false
		}
	}
	return true
}
