package sanity

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
)

// With tiered storage, a broker can only serve the remote segments of a partition if remote storage is
// enabled in its configuration, and leader-epoch-checkpoint covers their offsets. This file checks
// both.

// checkRemoteOffsets reports what keeps a broker from serving the remote offsets of a partition.
func (p *partitionCheck) checkRemoteOffsets() {
	// Skip a running broker, a directory with a suffix such as -stray, and one that startup won't keep in place.
	if p.known.Running() || p.known.Suffix != logdir.NoMarker || p.partitionState.StartupAction != evidence.Stays {
		return
	}
	s := p.checker.store
	bounds, config, epochs := s.Bounds(p.listing), s.Evidence(p.listing).Broker.Config, p.listing.Epochs()
	f := finding.At(finding.RemoteUnreachable, p.listing.Path)
	if bounds.Tiered() {
		f.Offset, f.LastOffset = bounds.LogStart, bounds.LocalStart-1
	}
	// The epochs are only compared with a log start that a clean shutdown has checkpointed. After a crash, that
	// offset may be older than the epochs.
	logStartIsCurrent := p.known.LogStart.Source == situation.CheckpointLine && p.known.Closed()
	epochsDamaged := !epochs.OK() && !epochs.Absent()
	tieringIsOff := config != nil && config.LacksTiering() // config is the broker's server.properties, if it is known
	switch entries := epochs.Value.Entries; {
	case tieringIsOff && bounds.Enabled.On:
		f.Message = fmt.Sprintf("%s is tiered, but the configuration lacks remote.log.storage.system.enable=true", p.listing.ParsedName)
		f.Broker = "the broker moves the log start past the remote offsets"
	case !bounds.Tiered(), epochsDamaged: // nothing is remote, or the damaged file has its own finding
		return
	// There are no leader epochs, or the first one begins after the log start.
	case len(entries) == 0, logStartIsCurrent && entries[0].StartOffset > bounds.LogStart:
		if len(entries) > 0 {
			f.LastOffset = min(f.LastOffset, entries[0].StartOffset-1)
		}
		f.File = filepath.Join(p.listing.Path, logdir.KindLeaderEpochCheckpoint.String())
		f.Message = fmt.Sprintf("%s lacks the leader epochs of its remote offsets %d to %d",
			p.listing.ParsedName, f.Offset, f.LastOffset)
		f.Broker = "as the leader, the broker can't find these offsets, and deletes the remote segments of earlier epochs"
	default:
		return
	}
	p.report.add(f)
}
