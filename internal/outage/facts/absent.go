package facts

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// Assignment says whether a partition belongs to a broker.
type Assignment uint8

// The assignments.
const (
	AssignmentUnknown Assignment = iota
	Assigned
	NotAssigned
)

// addMissingPartitions adds the partitions whose directories are missing. Startup creates each of them empty. If an absence
// is unproven, the report only gets an unverified finding, so that no repair is planned for it.
func (s *Report) addMissingPartitions(d *LogDir) {
	for _, state := range d.missingPartitions {
		name, _ := logdir.ParsePartitionDir(filepath.Base(state.Path))
		unproven := state.Unproven
		if unproven == nil {
			s.addMissingPartition(d, name, state)
			continue
		}
		assignment := AssignmentUnknown
		if unproven.Excuse == evidence.StaleLine && s.options.AssignmentOf != nil {
			assignment = s.options.AssignmentOf(d.Evidence.NodeID(), name)
		}
		switch assignment {
		case Assigned:
			s.addMissingPartition(d, name, unproven.IfConfirmed)
		case AssignmentUnknown:
			s.AddUnverified(d, unproven.Finding)
			d.Excuse = unproven.Excuse
		case NotAssigned: // the line is stale
		}
	}
}

func (s *Report) addMissingPartition(d *LogDir, name logdir.PartitionDir, state *evidence.PartitionState) {
	r := &Replica{Path: state.Path, LogDir: d, Name: name, Prediction: startup.Made(state.Path, name), State: state}
	for i := range state.Findings {
		r.Findings = append(r.Findings, &state.Findings[i])
	}
	s.add(r)
}

// PreconditionOf returns the precondition of a safe startup that an unverified finding leaves open.
func PreconditionOf(f *finding.Finding) finding.Precondition {
	if f.Detail.DirectoryMissing {
		return finding.NeedsAllPartitions
	}
	return f.Code.Claim()
}
