package facts

// This file says whether the coordinator loads a replica of an internal topic after a startup with its files as they are.

import (
	"context"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// predictLoad returns "" if no coordinator reads the replica, or if the check has read too little.
func (s *Report) predictLoad(ctx context.Context, r *Replica) (load topiclog.Load) {
	topic := topics.ForDirectory(r.Name.String())
	failsStartup := r.Prediction != nil && !r.Prediction.Loads
	if !topic.HasCoordinator() || !r.loadedAsPartition() || failsStartup {
		return ""
	}
	quickCheckDecodesIt := !r.LogDir.Evidence.BrokerRunning && !topiclog.ExceedsQuickLimit(r.Partition.Logs())
	isDecoded := s.InDepth(r.Name) || quickCheckDecodesIt
	switch {
	case r.MayNotLoad:
		load = topiclog.MayFail
	case isDecoded:
		load = topiclog.Loads
	}
	for _, f := range r.Findings {
		if load != topiclog.Fails && f.Severity > finding.Info && !f.Detail.BeforeLogStart && !r.StartupRemovesDamage(f) {
			load = load.Worse(r.loadAt(ctx, topic, f))
		}
	}
	return load
}

// loadAt returns what one fault does to the load, or "" if it does nothing.
func (r *Replica) loadAt(ctx context.Context, topic topics.Topic, f *finding.Finding) topiclog.Load {
	misleadsFetches := f.Does(finding.RecordsSkipped) || f.Does(finding.FetchesFail) || f.Does(finding.ConsumersHang)
	switch class := f.Code.Class(); {
	case f.Code == finding.CoordinatorFails:
		return topiclog.Fails
	case f.Code == finding.RecordUndecodable && f.Severity == finding.Warning: // a newer release may know the record
		return topiclog.MayFail
	case misleadsFetches:
		return topiclog.MayFail
	case f.Severity != finding.Error:
		return ""
	case f.Code == finding.RecordUndecodable:
		return topiclog.LoadAtException(topic)
	case f.Code.Area() != finding.AreaLog:
		return ""
	case class == finding.BrokenBytes:
		return topiclog.LoadAtDamage(ctx, r.Partition, topic, f)
	case class == finding.BadContent, class == finding.Misplaced:
		return topiclog.MayFail
	}
	return ""
}
