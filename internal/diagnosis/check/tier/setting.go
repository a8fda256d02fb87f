package tier

// Source is what shows whether a topic is tiered.
type Source uint8

// The sources.
const (
	Unknown      Source = iota
	MetadataLog         // the topic's config in the KRaft metadata log
	LeadersFile         // the topic's config in the saved output of kafka-topics.sh --describe
	Uploads             // __remote_log_metadata lists segments of the partition
	SignsInFiles        // see Signs.StartBelowSegments
)

// Setting is remote.storage.enable of a topic. On is false if the Source is Unknown.
type Setting struct {
	On     bool
	Source Source
}

// Signs are what the inputs of a run show about a topic's remote.storage.enable.
type Signs struct {
	// InMetadataLog and InLeadersFile are the topic's setting there, or nil if that source doesn't have the topic.
	InMetadataLog, InLeadersFile *bool
	// HasStoredSegments means that __remote_log_metadata lists segments that Kafka hasn't deleted.
	HasStoredSegments bool
	// StartBelowSegments means that the checkpointed log start is below the first segment. A crash can cause that too,
	// so it only counts together with HasIndexCache: the broker has a remote-log-index-cache.
	StartBelowSegments, HasIndexCache bool
}

// Setting weighs the signs. If the two configs disagree, the topic counts as tiered, because the opposite mistake
// makes Kafka delete remote segments.
func (s Signs) Setting() Setting {
	switch {
	case s.InMetadataLog != nil && *s.InMetadataLog:
		return Setting{On: true, Source: MetadataLog}
	case s.InLeadersFile != nil && *s.InLeadersFile:
		return Setting{On: true, Source: LeadersFile}
	case s.InMetadataLog != nil:
		return Setting{Source: MetadataLog}
	case s.InLeadersFile != nil:
		return Setting{Source: LeadersFile}
	case s.HasStoredSegments:
		return Setting{On: true, Source: Uploads}
	case s.StartBelowSegments && s.HasIndexCache:
		return Setting{On: true, Source: SignsInFiles}
	}
	return Setting{}
}
