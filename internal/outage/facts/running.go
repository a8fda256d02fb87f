package facts

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// mayHaveLostLog reports whether a warning leaves open that a running broker has lost a log. Such a replica has a
// problem, although no damage is proved.
func (r *Replica) mayHaveLostLog(f *finding.Finding) bool {
	if !r.LogDir.Place.Live() || f.Severity != finding.Warning || r.Name.Marker.IsDeleteOrStray() {
		return false
	}
	// Old indexes can outlive their log, but those of the newest segment can't.
	lacksNewestLog := f.Code == finding.FileOrphan && r.Partition != nil && r.Partition.IsInNewestSegment(f.File)
	return lacksNewestLog || f.Code == finding.RecordsUncertain
}

// BrokerHasStopped reports whether a broker has stopped since the check began. The report then still describes it as
// running, and only a new check can say whether it may be started.
func (s *Report) BrokerHasStopped() bool {
	return slices.ContainsFunc(s.Dirs, func(d *LogDir) bool {
		return d.Place == situation.Running && !d.Evidence.Listing.LockedNow()
	})
}
