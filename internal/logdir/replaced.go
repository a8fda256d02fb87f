package logdir

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
)

// OpenLogs are the logs that a running broker had open at one moment. They show what somebody has deleted, replaced or
// moved behind its back.
type OpenLogs struct {
	// Known is false if the system doesn't show them. It is also false if the holder of the lock has no log open at all,
	// because another process may then have them.
	Known bool
	// deleted only has files named .log. A broker renames a log to .deleted before it deletes that itself.
	deleted []brokerlock.OpenLog
	// present has the paths of the other logs, by their base offsets.
	present map[int64][]string
}

// OpenLogsCache lists the open logs of each broker once, which takes a system call for each of its files and
// connections. The zero value is ready to use.
type OpenLogsCache struct {
	byProcess memo[*OpenLogs]
}

// Of returns the open logs of the broker that holds the lock of a log dir.
func (c *OpenLogsCache) Of(logDir string) *OpenLogs {
	holder, err := brokerlock.Of(logDir)
	if err != nil {
		return new(OpenLogs)
	}
	return remember(&c.byProcess, strconv.Itoa(holder.PID), func() *OpenLogs { return openLogsOf(holder) })
}

// OpenLogs is OpenLogsCache.Of for the advice after a check. The check itself has its own cache, so that the advice
// also knows of a log that was deleted meanwhile.
func (d *Dir) OpenLogs() *OpenLogs { return cmp.Or(d.FS(), new(FS)).openLogs.Of(d.Path) }

func openLogsOf(holder brokerlock.Holder) *OpenLogs {
	all, known := holder.OpenLogs()
	logs := &OpenLogs{present: make(map[int64][]string)}
	for _, log := range all {
		digits, extension, _ := strings.Cut(filepath.Base(log.Path), ".")
		base, err := strconv.ParseInt(digits, 10, 64)
		switch {
		case err != nil: // an application log
		case !log.IsDeleted:
			logs.present[base] = append(logs.present[base], log.Path)
		case extension == "log":
			logs.deleted = append(logs.deleted, log)
		}
	}
	logs.Known = known && len(logs.present)+len(logs.deleted) > 0
	return logs
}

// MayHaveDeleted reports whether the broker may have the last copy of any deleted log.
func (o *OpenLogs) MayHaveDeleted() bool { return !o.Known || len(o.deleted) > 0 }

// IsReplaced reports whether the broker is still using a deleted log in place of a file. That is so after somebody has
// deleted a log, and has put a copy in its place.
func (o *OpenLogs) IsReplaced(file string) bool {
	name := filepath.Base(file)
	return slices.ContainsFunc(o.deleted, func(log brokerlock.OpenLog) bool {
		return filepath.Base(log.Path) == name && log.IsReplacedBy(file)
	})
}

// MovedAway returns where the broker sees an absent log now, or "" if it has no file open that can be that log.
func (o *OpenLogs) MovedAway(log string) string {
	name := ParseName(filepath.Base(log))
	if name.Kind != KindLog || !name.HasOffset {
		return ""
	}
	for _, path := range o.present[name.BaseOffset] {
		dir := filepath.Base(filepath.Dir(path))
		_, isInPartition := ParsePartitionDir(dir)
		isOfOtherPartition := isInPartition && dir != baseName(Parent(log))
		isRenamedByBroker := ParseName(filepath.Base(path)).Suffix != NoSuffix
		if !isOfOtherPartition && !isRenamedByBroker {
			return path
		}
	}
	return ""
}
