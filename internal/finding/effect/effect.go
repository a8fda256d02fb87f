// Package effect names what applications see of a fault until it is repaired. The table of status and the findings of all
// other commands take their words from here, so that they agree.
package effect

// Kind is a kind of effect.
type Kind uint8

// The kinds.
const (
	None            Kind = iota
	StartupFails         // the broker, its log dir or the partition doesn't come up
	ConsumersStop        // at damaged bytes that stay in the log, or at a transaction that stays open
	RecordsHidden        // the broker sets the log's end too low, and gives the offsets of intact records to new ones
	LaterRecordsCut      // recovery truncates the log at damage that is in an index, or at the end of an older segment
	FilesDiscarded       // the broker deletes them or sets them aside, which may be intended
	IndexMisleads
	RetriesMayDuplicate // because the broker has forgotten its producers
	DeletionsUndone     // because the log start offset is lost
	UploadsStop         // so that the disk fills up
	GroupsStop          // because their coordinator can't load the log
	GroupsMayStop       // because it may fail to, or waits for an open transaction
	CommitsSkipped      // the group coordinator loads the log, but not the rest of a damaged segment
	ProducersMayFail    // because the transaction coordinator may only load a part of the log
	DamageIsLoaded      // a coordinator takes damaged records for valid
	StateIsMissing      // a coordinator loads all but the damaged records
	MetadataAtRisk      // the damage is in the cluster's metadata log
	NobodyReads         // the damage is in a -delete or -stray directory
	FaultStays          // and nothing more is known about it
	RecordsFetched      // the broker gets them from the leader by itself
	FixedAtStartup
)

var labels = map[Kind]string{
	StartupFails:        "startup fails",
	ConsumersStop:       "consumers stop",
	RecordsHidden:       "offsets are reused",
	LaterRecordsCut:     "later records are cut",
	FilesDiscarded:      "files are discarded",
	IndexMisleads:       "lookups may fail",
	RetriesMayDuplicate: "retries may duplicate",
	DeletionsUndone:     "deleted records return",
	UploadsStop:         "uploads stop",
	GroupsStop:          "groups stop",
	GroupsMayStop:       "groups may stop",
	CommitsSkipped:      "commits are skipped",
	ProducersMayFail:    "producers may fail",
	DamageIsLoaded:      "state may be wrong",
	StateIsMissing:      "state is missing",
	MetadataAtRisk:      "metadata is at risk",
	NobodyReads:         "no consumer reads this directory",
	FaultStays:          "startup won't fix it",
	RecordsFetched:      "the leader refills it",
	FixedAtStartup:      "startup fixes it",
}

// Label names the effect in a few words. It is "" for None.
func (k Kind) Label() string { return labels[k] }

// causes say why damaged bytes in an internal log have an effect.
var causes = map[Kind]string{
	UploadsStop:      "brokers can't read this record of their remote segments",
	GroupsStop:       "the coordinator can't load the partition",
	GroupsMayStop:    "the coordinator may fail to load the partition",
	CommitsSkipped:   "the coordinator leaves out the rest of the segment",
	ProducersMayFail: "the coordinator may only load a part of the log",
	DamageIsLoaded:   "the coordinator loads the damaged batch",
	StateIsMissing:   "the coordinator doesn't get these records",
}

// AtDamage describes the effect for a finding about damaged bytes.
func (k Kind) AtDamage() string {
	switch {
	case k == ConsumersStop:
		return k.Label() + " here"
	case k == MetadataAtRisk:
		return "the cluster's " + k.Label()
	case causes[k] != "":
		return k.Label() + " because " + causes[k]
	}
	return k.Label()
}
