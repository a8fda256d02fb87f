package sanity

import (
	"errors"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// checkRemoteObjects reports the objects of a remote segment that are missing or incomplete.
func (p *partitionCheck) checkRemoteObjects(segment *logdir.Segment) {
	faults := p.objectFaults(segment)
	if err := p.checker.store.ObjectDamage(segment.Log); err != nil {
		problem := "only the beginning of the object can be decompressed: " + err.Error()
		if errors.Is(err, io.ErrUnexpectedEOF) {
			problem = "the compressed object is cut short"
		}
		faults = append(faults, logdir.ObjectFault{Path: segment.Log.Path, Problem: problem, StopsFetches: true})
	}
	for _, fault := range faults {
		f := finding.At(finding.RemoteIncomplete, fault.Path)
		f.Message = fault.Problem
		if !fault.StopsFetches {
			f.Severity = finding.Warning
			f.Broker = "if remote storage lacks it too, a new replica can't begin its local log after this segment"
		}
		p.report.add(f)
	}
}

func (p *partitionCheck) objectFaults(segment *logdir.Segment) []logdir.ObjectFault {
	if p.listing.Remote == nil || p.singleFile {
		return nil
	}
	return slices.Clip(p.listing.Remote.Faults[segment.BaseOffset])
}

// lacksIndexObject reports whether the indexes of a remote segment are absent because of an object that
// checkRemoteObjects reports. Rebuilding them wouldn't help.
func (p *partitionCheck) lacksIndexObject(segment *logdir.Segment) bool {
	return slices.ContainsFunc(p.objectFaults(segment), func(f logdir.ObjectFault) bool { return f.StopsFetches })
}
