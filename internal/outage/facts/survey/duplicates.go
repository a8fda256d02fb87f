package survey

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// DuplicateSuffix ends the name that the operator is advised to give a duplicate whose records a repair needs.
const DuplicateSuffix = ".duplicate"

func isRenamedDuplicate(path string) bool { return strings.HasSuffix(path, DuplicateSuffix) }

func (p *Partition) hasRenamedDuplicate() bool {
	for _, d := range p.cluster.Report.Dirs {
		for _, e := range d.Evidence.Listing.UnknownDirs {
			if isRenamedDuplicate(e.Name) && strings.HasPrefix(e.Name, p.Name.String()+".") {
				return true
			}
		}
	}
	return false
}

// Duplicate is one of several directories that a broker has for the same partition. Its DivergesAt comes from the comparison
// with the others, which follows the rules for replicas.
type Duplicate struct {
	*Replica
	// Live are the offsets from its log start on that it has intact, or that compaction may have removed.
	Live offsets.Spans
	// Misnamed is a log that only needs its name back, such as OFFSET-old.log, or nil.
	Misnamed *SoleCopy

	versus map[*Replica]comparedDuplicate
}

// comparedDuplicate is the result of comparing a duplicate with another one.
type comparedDuplicate struct {
	// need is what the former needs from the other one.
	need loose.Need
	// contradiction is a difference that the leader epochs don't explain, or "".
	contradiction string
}

// Duplicates returns r, followed by the other directories of its partition that were checked. It returns nil unless r has the
// finding partition-duplicate.
func (r *Replica) Duplicates() []Duplicate { return slices.Clone(r.duplicates) }

// IsOutdated reports whether the directory has records that a later leader epoch has replaced in another one.
func (d Duplicate) IsOutdated() bool { return d.Diverged() != nil }

// NeedsFrom returns what the partition would lack if it kept d, and not the other duplicate.
func (d Duplicate) NeedsFrom(other Duplicate) loose.Need { return d.versus[other.Replica].need }

// ConflictWith says why only the operator can choose between two duplicates, or returns "".
func (d Duplicate) ConflictWith(other Duplicate) string {
	outdated := other
	if d.IsOutdated() {
		outdated = d
	}
	switch replaced := outdated.Live.Intersect(outdated.Diverged()); {
	case !d.hasTopicOf(other.Replica) && d.Live != nil && other.Live != nil:
		return "the two directories have different topic ids"
	case replaced == nil:
	// That happens if the broker has run without one of its disks.
	case !outdated.sharesHistory():
		return "the partition was created twice, so the two directories have different records"
	case outdated.HighWatermark > outdated.DivergesAt:
		return fmt.Sprintf("the broker has committed different records in the two directories, from offset %d on", outdated.DivergesAt)
	}
	return d.versus[other.Replica].contradiction
}

func (r *Replica) hasTopicOf(other *Replica) bool {
	return equalOrUnknown(r.Listing.TopicID().Value, other.Listing.TopicID().Value)
}

// sharesHistory reports whether the log begins before it diverges.
func (r *Replica) sharesHistory() bool { return r.Start() < r.DivergesAt }

// IsDuplicate reports whether the replica's broker has another directory of the partition.
func (r *Replica) IsDuplicate() bool { return r.CheckResult != nil && r.CheckResult.IsDuplicate() }

// MayBeDuplicate reports whether a disk that wasn't given may have the partition too, and be the one that the broker uses. That
// is so if this directory lacks its topic id, as after an interrupted move.
func (r *Replica) MayBeDuplicate() bool {
	if r.State == nil || r.State.StartupAction != evidence.Stray {
		return false
	}
	return r.Listing.TopicID().Absent() && r.LogDir.Evidence.DisksToAskFor() > 0
}

// compareDuplicates compares the directories of each partition that a broker has more than once.
func (c *Cluster) compareDuplicates(ctx context.Context) {
	byName := map[string][]*Replica{}
	for _, p := range c.Partitions {
		if duplicates := p.Where((*Replica).IsDuplicate); duplicates != nil {
			byName[p.Name.String()] = append(byName[p.Name.String()], duplicates...)
		}
	}
	for _, p := range c.Partitions {
		for _, r := range p.Where((*Replica).IsDuplicate) {
			if r.CheckResult.DuplicateFinding() == nil {
				continue
			}
			var err error
			if r.duplicates, err = c.compareAsReplicas(ctx, p.Name, r.withItsDuplicates(byName[p.Name.String()])); err != nil {
				c.Report.Unread = append(c.Report.Unread, err)
			}
			r.predictLossIfSetAside()
		}
	}
}

// predictLossIfSetAside adds to the problem of a duplicate what consumers lose if startup renames it to -stray.
func (r *Replica) predictLossIfSetAside() {
	if len(r.duplicates) < 2 || r.State.Duplicates.FailStartup() {
		return
	}
	own, first := r.duplicates[0], r.State.Duplicates[0]
	served := slices.IndexFunc(r.duplicates, func(d Duplicate) bool { return logdir.Same(d.Path, first.Path) })
	if first.IsSetAside {
		all := own.Live.Plus(r.duplicates[1].Live)
		r.CheckResult.LoseWithDuplicate(all, all.Count())
	} else if served >= 0 {
		need := r.duplicates[served].NeedsFrom(own)
		r.CheckResult.LoseWithDuplicate(need.Offsets, need.Records)
	}
}

func (r *Replica) withItsDuplicates(all []*Replica) []*Replica {
	dirs := []*Replica{r}
	for _, other := range all {
		if slices.ContainsFunc(r.State.Duplicates.Others(), func(d evidence.Duplicate) bool { return logdir.Same(d.Path, other.Path) }) {
			dirs = append(dirs, other)
		}
	}
	return dirs
}

// compareAsReplicas works on clones, because a directory may be compared with several others. It reads all logs, even after a
// quick check, because the directory that stays must not be the damaged one.
func (c *Cluster) compareAsReplicas(ctx context.Context, name logdir.PartitionDir, dirs []*Replica) ([]Duplicate, error) {
	p := &Partition{cluster: c, Name: name}
	var copies []*verdict.Copy
	for _, dir := range dirs {
		r := dir.clone()
		r.AcceptedAsLost = c.batchTap.givenUpIn(r.Path).Minus(r.Skipped())
		if r.CheckResult.Err == nil && !r.LogDir.Evidence.BrokerRunning {
			if err := r.buildInventory(ctx, reading{depth: allLogs}); err != nil {
				return nil, err
			}
		}
		p.Replicas = append(p.Replicas, r)
		copies = append(copies, &r.Copy)
	}
	const noMetadata = -1
	p.Verdict = verdict.Decide(copies, verdict.Given{LeaderEpoch: noMetadata})

	var duplicates []Duplicate
	for _, r := range p.Replicas {
		d, err := p.compareWithOthers(ctx, r)
		if err != nil {
			return nil, err
		}
		duplicates = append(duplicates, d)
	}
	return duplicates, nil
}

// compareWithOthers compares one of the directories in p with each of the others.
func (p *Partition) compareWithOthers(ctx context.Context, r *Replica) (Duplicate, error) {
	log := p.logOf(r)
	log.DeletedBelow = p.logStartOfDuplicate(r)
	log.Start = r.Start()
	log.Lost = r.Missing.Plus(r.AcceptedAsLost)
	d := Duplicate{Replica: r, Live: r.heldOffsets().Intersect(verdict.Onward(log.DeletedBelow)), versus: map[*Replica]comparedDuplicate{}}
	if r.LogDir.Evidence.BrokerRunning { // it gets no advice before the broker has stopped
		return d, nil
	}
	for _, other := range p.Where(func(other *Replica) bool { return other != r }) {
		log.IsFragment = r.isFragmentOf(other)
		needs, err := loose.Compare(ctx, log, logsIn(other.Listing)...)
		if err != nil {
			return d, err
		}
		contradiction, err := p.contradictionBetween(ctx, r, other)
		if err != nil {
			return d, err
		}
		d.versus[other] = comparedDuplicate{need: needs.Total(), contradiction: contradiction}
	}
	return d, d.findMisnamed(ctx, log)
}

// isFragmentOf reports whether r can't be a later state of the other directory. Either it has never reached that one's end, or it is
// what an interrupted cp or mv leaves: it lacks the other's leader epochs and more, and has no newer records.
func (r *Replica) isFragmentOf(other *Replica) bool {
	otherEnd := min(other.IntactEnd(), other.DivergesAt)
	lacksEpochs := len(r.Listing.ValidEpochs()) == 0 && len(other.Listing.ValidEpochs()) > 0
	lacksMore := r.IsPartOf(other) || r.Missing != nil || r.Listing.TopicID().Absent() && other.Listing.TopicID().OK()
	return r.HighestKnownEnd() < otherEnd || lacksEpochs && lacksMore && r.IntactEnd() <= otherEnd
}

func (d *Duplicate) findMisnamed(ctx context.Context, log loose.Log) error {
	log.IsFragment = false
	for _, e := range d.Listing.FormerLogs() {
		c, err := d.soleCopyOf(ctx, log, e)
		if err != nil {
			return err
		}
		if c != nil && c.OnlyNeedsItsName() {
			d.Misnamed = c
		}
	}
	return nil
}

// logStartOfDuplicate returns the offset below which the records of one of the directories in p were deleted. Only the disk
// on which the broker has used the partition has that offset in its checkpoint.
func (p *Partition) logStartOfDuplicate(r *Replica) int64 {
	ofSameLog := []*logdir.Partition{r.Listing}
	for _, other := range p.Replicas {
		if other != r && other.sharesHistory() && other.hasTopicOf(r) {
			ofSameLog = append(ofSameLog, other.Listing)
		}
	}
	return situation.SharedLogStartOf(ofSameLog)
}

// heldOffsets returns the offsets that are intact or compacted. For a directory that couldn't be compared, it assumes all
// that aren't known to be missing, so that such a directory isn't mistaken for an empty one.
func (r *Replica) heldOffsets() offsets.Spans {
	switch {
	case r.State == nil:
		return nil
	case r.Logs == nil:
		return offsets.Between(r.State.StartOffset, r.State.EndOffset).Minus(r.State.Missing.Offsets())
	case r.PresentOffsets() == nil:
		return nil
	}
	return r.PresentOffsets().Plus(r.Compacted()).Minus(r.AcceptedAsLost)
}

// IsPartOf reports whether r looks like the rest of an interrupted cp or mv: it has only some files of the other directory, and
// those are as large as there. The cleaner would also have changed the size of a log.
func (r *Replica) IsPartOf(other *Replica) bool {
	sizes := make(map[string]int64)
	for _, e := range other.Listing.Files() {
		sizes[e.Name] = e.Size
	}
	files := r.Listing.Files()
	differs := func(e logdir.Entry) bool {
		size, exists := sizes[e.Name]
		return !exists || size != e.Size
	}
	return len(files) < len(sizes) && !slices.ContainsFunc(files, differs)
}
