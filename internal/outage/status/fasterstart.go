package status

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// offerFasterStart offers rebuild-index if startup is safe, but has to read segments only to rebuild their indexes.
// No liveness probe interrupts kafsck, and with small batches it is also several times as fast as a broker.
func (a adviser) offerFasterStart() {
	r := a.report
	if r.Start != facts.Yes || r.BrokerRunning || r.OnlyCopies() {
		return
	}
	paths, bytes := r.unindexedLogs()
	if len(paths) == 0 {
		return
	}
	step := triage.RebuildIndex(a.store, paths...)
	step.Instruction = "optionally, rebuild the indexes first, so that startup needn't read " + text.Size(bytes)
	r.FasterStart = step
	if !r.Next.IsZero() {
		r.Next = r.withFasterStart(r.Next)
	}
}

func (s *Report) withFasterStart(step advice.Step) advice.Step {
	if !s.FasterStart.IsZero() {
		step.More = append(step.More, s.FasterStart)
	}
	return step
}

// unindexedLogs returns the size of the logs that startup only reads for their indexes, and the paths to give
// rebuild-index. These are the logs themselves, or their partitions or log dirs if there would be too many.
func (s *Report) unindexedLogs() (paths []string, bytes int64) {
	var logs, partitions, logDirs []string
	for _, d := range s.Dirs {
		if d.FullyChecked { // even an unaffected log dir may have the topics' settings
			logDirs = append(logDirs, d.Path)
		}
		for _, r := range d.Replicas {
			if r.Prediction == nil || r.Name.Marker.IsDeleteOrStray() || r.Prediction.Work().UnindexedSegments == 0 {
				continue
			}
			partitions = append(partitions, r.Path)
			for _, decision := range r.Prediction.Decisions {
				if decision.IsReadForIndexes() {
					logs = append(logs, decision.File)
					bytes += decision.SizeBefore
				}
			}
		}
	}
	allDirsAreComplete := len(logDirs) == len(s.Dirs)
	isMostOfData := 2*bytes > s.LogBytes
	switch {
	case len(logs) <= triage.MostNamed:
		return logs, bytes
	case allDirsAreComplete && (isMostOfData || len(partitions) > triage.MostNamed):
		return logDirs, bytes
	}
	return partitions, bytes
}
