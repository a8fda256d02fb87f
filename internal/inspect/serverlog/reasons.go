package serverlog

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Kind says where to look for the cause of a message.
type Kind string

// The kinds, as JSON has them.
const (
	CauseInLogDirs       Kind = "disk"      // in the log dirs
	CauseOutsideLogDirs  Kind = "elsewhere" // in the configuration, the machine or the network
	Routine              Kind = "routine"   // also elsewhere, and common in a healthy cluster
	ResultOfEarlierError Kind = "echo"      // the consequence of an earlier error
	Unknown              Kind = "unknown"
)

// Reason is what a message in a broker's log means. One entry can match several reasons.
type Reason struct {
	Kind  Kind
	Code  finding.Code // the finding of its commonest cause, or "" if there is none
	Title string
	Why   string
	// PossibleCauses lists the causes of a message that has several, the commonest first. The suggested next step shows
	// which one applies.
	PossibleCauses []Possibility
	// StopLoss is set if the broker goes on deleting records, and says how to stop that.
	StopLoss string

	// askUserFor is set if the message doesn't give the cause. It names the part of the log that does.
	askUserFor request
	// recheckInContext is set if the rest of an entry can select another reason. For example, a diskFull message gets
	// another reason if it names a file that isn't in a log dir.
	recheckInContext subject
	// causeIsInException means that the message says what failed, and the exception below it says why.
	causeIsInException bool
	// namesOnlyComponent means that the message only shows which part of Kafka failed. Such a reason is a
	// fallback, because every other reason says more.
	namesOnlyComponent bool
	// neverBlocksStartup means that a starting broker always gets past the message.
	neverBlocksStartup bool
	// brokerMayStillStart means that a script logs the message, and may start the broker nevertheless. The
	// message then counts as a part of the startup that follows it.
	brokerMayStillStart bool
	nextCommand         func(*Place) advice.Step // the command to suggest; nil for the default of its Kind and Code
	recognisedBy        []finding.Message        // the texts by which the message is recognised
}

// subject says what a message is about. It decides which signs of a different meaning are looked for in the rest of
// the entry.
type subject uint8

const (
	_ subject = iota
	diskFull
	openOnWindows
	accessRefused // to a file, perhaps because it is open
	coordinatorFails
	operationFailed // on any file of a log dir
	writeFailed     // of a checkpoint
	recordTime      // may be caused by a record's timestamp
)

// Possibility is one of several causes of a message.
type Possibility struct {
	Code finding.Code // what a check of the files then reports; "" if it reports nothing
	Text string
}

const (
	weightOfFallback = iota
	weightOfRoutine
	weightOfResult
	weightOfGeneral
	weightOfCause
)

// weight decides between the reasons that match one entry. The more specific a reason is, the higher its weight.
func (r *Reason) weight() int {
	switch {
	case r.namesOnlyComponent:
		return weightOfFallback
	case r.causeIsInException:
		return weightOfGeneral
	case r.Kind == CauseInLogDirs, r.Kind == CauseOutsideLogDirs:
		return weightOfCause
	case r.Kind == ResultOfEarlierError:
		return weightOfResult
	}
	return weightOfRoutine
}

// outweighs reports whether r is more specific than other. Any reason outweighs nil.
func (r *Reason) outweighs(other *Reason) bool {
	if r == nil || other == nil {
		return r != nil
	}
	return r.weight() > other.weight()
}

// saysWhy reports whether the message names a cause, and not only what failed or followed.
func (r *Reason) saysWhy() bool { return !r.vague() && r.Kind != ResultOfEarlierError }

// showsFaultOfLogDirs reports whether the message names a cause that is in the broker's files or disks.
func (r *Reason) showsFaultOfLogDirs() bool { return r.Kind == CauseInLogDirs && r.saysWhy() }

// vague reports whether another message of the log may say more about the same failure.
func (r *Reason) vague() bool {
	return r.causeIsInException || r.namesOnlyComponent || r.Kind == Unknown
}

// allReasons returns the reasons for every message that kafsck knows. A message that proves one finding is
// listed in the explanation of that finding. The others are in the files reasons_*.go.
func allReasons() []*Reason {
	var all []*Reason
	for _, e := range finding.Explanations() {
		all = append(all, &Reason{Kind: CauseInLogDirs, Code: e.Code, Title: e.Title, Why: e.Cause, recognisedBy: e.Logged})
	}
	others := slices.Concat(
		fileReasons, offlineReasons, systemReasons, logReasons, indexReasons, stateReasons, cleanerReasons,
		replicaReasons, remoteReasons, metadataReasons, raftReasons, readerReasons, toolReasons, clientReasons,
		machineReasons, launchReasons, zooKeeperReasons, routineReasons, fallbackReasons,
	)
	for i := range others {
		all = append(all, &others[i])
	}
	return append(all, &sentCorrupt, &fetchedCorrupt, &remoteCorrupt, &cachedIndexCorrupt, &streamsState, &zooKeeperFiles,
		&dumpFailed, &openAtStart, &directoryStuck, &checkpointOnWindows, &recovering, &exitMessage, &sequenceWrapped, &epochWrapped)
}

var unknown = Reason{
	Kind:  Unknown,
	Title: "kafsck doesn't know this message",
	Why:   "kafsck can't tell from this text whether the broker's files are the cause.",
}

// anyText returns messages that are recognised only by their text, and not by the name of an exception.
func anyText(all ...string) []finding.Message {
	messages := make([]finding.Message, len(all))
	for i, text := range all {
		messages[i].Text = text
	}
	return messages
}
