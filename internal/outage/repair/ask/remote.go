package ask

import (
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/tiered"
)

// remote returns the partition's part in remote storage.
func (q Partition) remote() tiered.Remote { return tiered.Of(q.Cluster.Store, q.Seen) }

// RemoteStorage returns the decision about a repair that would hide remote records, or make Kafka delete them. lost are
// the local offsets that it gives up.
func (q Partition) RemoteStorage(r *survey.Replica, lost offsets.Spans) *decision.Decision {
	remote := q.remote()
	d := &decision.Decision{
		Kind: decision.Unseen, Path: r.Path, RecordsAtStake: countOf(lost), Copies: decision.CopyStates(q.Seen),
		ShortAdvice: "get the records from remote storage",
		Advice:      remoteFirst,
		Choices:     []advice.Step{q.fromBackup()},
	}
	q.offerLoss(d, "only if remote storage doesn't have the records, or nobody needs them, accept their loss")
	// Only offsets that are known to be lost can be in remote storage, and not those after a download.
	switch hasKnownLoss := offsets.Union(lost...) != nil; {
	case hasKnownLoss && remote.Listed(remote.AtStake()):
		d.Situation = fmt.Sprintf("no replica has %s, but the topic is tiered, and remote storage has %s", lost, remoteText(remote.AtStake()))
	case hasKnownLoss:
		d.Situation = fmt.Sprintf("no replica has %s, but the topic is tiered, and their segment may be in remote storage", lost)
	case remote.AfterCopies() != nil:
		d.Situation = "the topic is tiered, and its uploads may go further than every copy here: the repaired log would lack " + remoteText(remote.AfterCopies())
	default:
		d.Situation = "the topic is tiered, and the repaired log would lack the leader epochs by which the broker finds " + remoteText(remote.Orphans) + " in remote storage"
	}
	return d
}

// LacksRemoteEpochs reports whether nothing here has the leader epochs of the remote offsets.
func (q Partition) LacksRemoteEpochs() bool {
	return q.Seen.Verdict != nil && q.remote().Orphans != nil
}

// OfferRemoteEpochs gives the choices to the decision about a leader-epoch-checkpoint that can't be rebuilt for that
// reason.
func (q Partition) OfferRemoteEpochs(d *decision.Decision) {
	d.AddToSituation(fmt.Sprintf(". The local segments aren't enough to rebuild %s, because it also needs the leader epochs of any segments in remote storage", d.Cause.File))
	if q.Seen.RunningLeader >= 0 {
		d.Choices = nil
		d.Recommend(advice.ToRestore, q.fromRunning())
	} else {
		d.Choices = []advice.Step{
			advice.Do("or add the log dirs of other brokers, because another replica or __remote_log_metadata has these epochs too"),
		}
		q.offerLoss(d, "only if remote storage has nothing of this partition that is needed, rebuild the file from the local segments")
		d.Recommend(advice.ToRestore, q.fromBackup())
	}
	d.ShortAdvice = "restore the leader epochs of the remote offsets"
}

// electionCaution is for an unclean election. The last leader may have uploaded offsets that the new one never fetched.
const electionCaution = ". Caution: if remote storage has records after the end of the new leader's log, consumers lose those too"

const remoteFirst = "look in remote storage first"

// download says how to turn the remote segments that are at stake into a backup.
func download(remote tiered.Remote, partition string) string {
	into := " from remote storage to BACKUP/" + partition
	if remote.AtStake() == nil {
		return "if you have a backup, restore the records from it. Otherwise, if the topic has transactions, download the partition's newest segment" +
			into + ", and name its log after the base offset as a broker does. It shows which transactions have lost their markers"
	}
	switch needsNewest := remote.NeedsNewestUpload(); {
	case !needsNewest && remote.Hidden == nil:
		return "the download doesn't reach these records. If you have a backup of the partition directory, restore them from that"
	case !needsNewest:
		return "download the segments with " + remote.Hidden.String() + into + ", name each log after its base offset as a broker does, and restore the records from them"
	}
	if afterCopies := remote.AfterCopies(); afterCopies != nil {
		return "download the newest segment, and all others with " + remoteText(afterCopies) + "," + into +
			". Name each log after its base offset as a broker does, and the leader epochs of the newest one leader-epoch-checkpoint"
	}
	return "download the partition's newest segment" + into + ". Name its log after the base offset as a broker does, and its leader epochs " +
		"leader-epoch-checkpoint. A repair with these two files keeps the older segments in remote storage"
}

// remoteCaution returns a sentence about what an accepted loss does to the remote records, with the full stop before it,
// or "".
func (q Partition) remoteCaution() string {
	switch remote := q.remote(); {
	case remote.ListsUploads:
		return ". Caution: these records tell the brokers which segments are in remote storage. Consumers can't read a segment " +
			"whose record is lost, although remote storage still has it" + q.partitionsWithUnlistedUploads()
	case remote.Orphans != nil:
		return ". Caution: Kafka then deletes " + remoteText(remote.Orphans) + " from remote storage"
	case remote.Hidden != nil:
		return ". Caution: consumers then skip " + remoteText(remote.Hidden) + " even if remote storage has them, as long as the broker keeps the repaired segment"
	case remote.MayMissMarkers():
		return fmt.Sprintf(". Caution: if a transaction was open at offset %d, its records in remote storage then count as committed", remote.Begin)
	case remote.IfTiered != nil:
		return ". Caution: this broker uses tiered storage. If the topic does too, consumers then lose " + remoteText(remote.IfTiered) +
			" even if remote storage has them. The complete output of kafka-topics.sh --describe, given with --leaders, shows whether it does"
	}
	return ""
}

// partitionsWithUnlistedUploads names the given partitions that have remote offsets which only the lost records of this partition
// of __remote_log_metadata can have listed. It returns a sentence with the full stop before it, or "".
func (q Partition) partitionsWithUnlistedUploads() string {
	isUnlisted := func(r *survey.Replica) bool {
		bounds := q.Cluster.Store.Bounds(r.Listing)
		return bounds.Unverified() != nil && bounds.Catalog.MayBeIn(q.Seen.Name.Partition)
	}
	var names []string
	for _, p := range q.Cluster.Partitions {
		if slices.ContainsFunc(p.Local(), isUnlisted) {
			names = append(names, p.Name.String())
		}
	}
	if names == nil {
		return ""
	}
	return ". That may cost remote records of " + text.FirstFew(names)
}

func remoteText(spans offsets.Spans) string {
	switch unknownEnd := spans.End() == math.MaxInt64; {
	case unknownEnd && spans[0].First > 0:
		return fmt.Sprintf("any records from offset %d on", spans[0].First)
	case unknownEnd:
		return "all records of the partition"
	}
	return spans.String()
}
