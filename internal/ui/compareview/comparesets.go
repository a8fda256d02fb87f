package compareview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/inspect/compare"
	"github.com/kafsck/kafsck/internal/ui"
)

// SetsView shows whether the replicas of each partition agree. The replicas come from several log dirs or
// digests, which are files with checksums that kafsck scrub writes.
type SetsView struct {
	*ui.Printer
	// OnlyDigests means that no PATH is a log dir or a partition of this machine.
	OnlyDigests bool
	rows        [][]string
	// equalButApart counts the partitions whose replicas match, but end at different offsets.
	equalButApart int
}

// Partition shows one partition. The text format leaves out partitions that need no attention.
func (r *SetsView) Partition(p *compare.Partition) error {
	r.Findings(p.Faults...)
	if p.Verdict == compare.Equal && p.EndsApart > 0 {
		r.equalButApart++
	}
	switch r.Format {
	case ui.JSON:
		r.Object(p)
	case ui.Table:
		r.rows = append(r.rows, []string{p.Partition, string(p.Verdict), text.OrDash(p.FirstOffset), text.OrDash(p.LastOffset), text.Int(len(p.Sides)), strings.Join(p.Odd, " ")})
	default:
		if p.Verdict.Alarm() {
			r.alarm(p)
		} else if p.EndsApart > 0 {
			r.Fit("%s: the replicas end %s apart", text.Quote(p.Partition), text.Count(p.EndsApart, "offset"))
			r.listReplicas(p)
		}
		for _, path := range p.Leftovers {
			r.Fit("%s: %s was not compared, because its broker no longer uses it (it ends with records of a former leader)", text.Quote(p.Partition), text.Quote(path))
		}
		if len(p.KeepDeleted) > 0 {
			r.Fit("%s: keys that other replicas have deleted are still in %s", text.Quote(p.Partition), text.Quote(strings.Join(p.KeepDeleted, ", ")))
			r.Fit("  That replica was offline for longer than delete.retention.ms. If it becomes the leader, consumers get the deleted keys again.")
		}
	}
	return r.Err()
}

// alarm prints a warning about a partition whose replicas contradict each other.
func (r *SetsView) alarm(p *compare.Partition) {
	r.Fit("%s: %s", text.Quote(p.Partition), compareAlarm(p))
	r.listReplicas(p)
	if p.Unproved {
		r.Fit("  The records may not be lost. Their keys may have been deleted while the replica that still has them was offline for longer than delete.retention.ms.")
	}
}

// compareAlarm says how the replicas contradict each other, and which of them are in the minority.
func compareAlarm(p *compare.Partition) string {
	where, records := "", "records"
	switch { // FirstOffset is negative if a whole replica is missing
	case p.FirstOffset < 0:
	case p.Verdict == compare.Diverged || p.FirstOffset == p.LastOffset:
		where = fmt.Sprintf(" at offset %d", p.FirstOffset)
	case p.IsOneFault:
		where = fmt.Sprintf(" at offsets %d to %d", p.FirstOffset, p.LastOffset)
	default:
		where, records = fmt.Sprintf(" between offsets %d and %d", p.FirstOffset, p.LastOffset), "some records"
	}
	const undecided = ", and kafsck can't tell which replica is right"
	minority := minorityNames(p)
	hasMinority := len(p.Odd) > 0
	switch {
	case p.Verdict == compare.Diverged && hasMinority:
		return "the leader epochs in " + minority + " diverge from the other replicas" + where
	case p.Verdict == compare.Diverged:
		return "the leader epochs of the replicas diverge" + where + undecided
	case p.Verdict == compare.Differs && len(p.Odd) >= len(p.Sides):
		return "each replica has a fault of its own" + where
	case p.Verdict == compare.Differs && hasMinority:
		return records + " in " + minority + " differ from the other replicas" + where
	case p.Verdict == compare.Differs:
		return records + " of the replicas differ" + where + undecided
	case !hasMinority:
		return records + " are missing" + where + undecided
	case p.FirstOffset < 0:
		return "the whole replica is missing from " + minority
	}
	return records + " are missing from " + minority + where
}

// minorityNames lists the replicas that differ from most others.
func minorityNames(p *compare.Partition) string {
	var names []string
	for _, path := range p.Odd {
		if i := slices.IndexFunc(p.Sides, func(c compare.Copy) bool { return c.Path == path }); i >= 0 {
			names = append(names, replicaName(&p.Sides[i]))
		} else {
			names = append(names, text.Quote(path))
		}
	}
	return strings.Join(names, ", ")
}

// replicaName returns the path of a replica. A digest only describes the replica, so its broker is named too.
func replicaName(c *compare.Copy) string {
	if c.FromDigest && c.BrokerID >= 0 {
		return fmt.Sprintf("broker %d (%s)", c.BrokerID, text.Quote(c.Path))
	}
	return text.Quote(c.Path)
}

func (r *SetsView) listReplicas(p *compare.Partition) {
	for _, s := range p.Sides {
		r.Fit("  %s has %s", replicaName(&s), replicaExtent(p, &s))
		divergesFromMajority := p.Verdict == compare.Diverged && slices.Contains(p.Odd, s.Path)
		if divergesFromMajority && s.HighWatermark > p.FirstOffset {
			r.Fit("    its diverging records up to offset %d were already acknowledged to producers, and are lost if it follows the other replicas", s.HighWatermark-1)
		}
	}
	// FirstOffset, which the alarm has named, is where the differing batches begin. FirstDifference is the exact
	// record, and is negative if only digests are available.
	if p.FirstDifference >= 0 && p.FirstDifference != p.FirstOffset {
		r.Fit("  the first record that differs is at offset %d", p.FirstDifference)
	}
}

// replicaExtent describes the offsets of one replica, with the details that matter for the partition's verdict.
func replicaExtent(p *compare.Partition, s *compare.Copy) string {
	extent := "no records"
	if s.LogEndOffset > s.LogStartOffset {
		extent = fmt.Sprintf("a log from offset %d to %d", s.LogStartOffset, s.LogEndOffset-1)
	}
	spansGap := int64(p.FirstOffset) >= s.LogStartOffset && int64(p.FirstOffset) < s.LogEndOffset
	switch {
	case p.Verdict == compare.Lacks && p.IsOneFault && spansGap && slices.Contains(p.Odd, s.Path):
		extent += ", without those records"
	case len(s.Missing) > 0 && p.MayLackMore:
		extent += ", without " + s.Missing.String() + ", and possibly others"
	case len(s.Missing) > 0:
		extent += ", without " + s.Missing.String()
	}
	if p.Verdict == compare.Diverged {
		extent += ", latest leader epoch " + ui.NumberOrNone(s.LeaderEpoch)
	}
	switch {
	case !s.FromDigest:
	case s.ReadAt > 0:
		extent += " (as of " + text.Time(s.ReadAt) + ")"
	default:
		extent += " (scrub hasn't read its records yet)"
	}
	return extent
}

// End shows the totals.
func (r *SetsView) End(t *compare.Totals) {
	r.StopProgress()
	r.Record(t.Outcome())
	t.Exit = r.Outcome()
	switch r.Format {
	case ui.JSON:
		r.Object(t)
		return
	case ui.Table:
		r.Table([]string{"partition", "result", "from offset", "to offset", "replicas", "differs from the majority"}, r.rows)
		r.NoteBelowTable(r.totals(t))
	default:
		r.totalsText(t)
	}
	r.CloseWith(t.Next(r.Paths, r.OnlyDigests))
}

func (r *SetsView) totalsText(t *compare.Totals) {
	r.Fit("%s", r.totals(t))
	comparedAny := t.Equal+t.Compacted > 0
	complete := t.Incomplete == 0 && !r.HasFailed()
	if comparedAny && complete && !t.NeedsStatus() {
		r.Fit("Found no conflicts between the replicas.")
	}
	if t.Incomplete > 0 {
		again := " Compare again after scrub has read all segments."
		if t.NeedsStatus() { // that step comes first
			again = ""
		}
		r.Fit("For %s, that result is preliminary, because kafsck scrub hasn't read all segments yet.%s", text.Count(t.Incomplete, "partition"), again)
	}
	if r.HasFailed() {
		r.Fit("The comparison leaves out what could not be read. Fix the errors above, and compare again.")
	}
}

// totals returns a sentence that counts the partitions by verdict.
func (r *SetsView) totals(t *compare.Totals) string {
	var parts []string
	add := func(n int, what string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, what))
		}
	}
	add(t.Diverged, "with diverging leader epochs")
	add(t.Differs, "with different records")
	add(t.Missing, "with missing records")
	add(r.equalButApart, "with replicas that only end at different offsets")
	add(t.Equal-r.equalButApart, "with matching replicas")
	add(t.Compacted, "with replicas that differ only by compaction")
	add(t.Single, "with only one replica in these paths")
	if len(parts) == 0 {
		return "Found no partitions to compare."
	}
	return "Checked " + text.Count(t.Partitions, "partition") + ": " + strings.Join(parts, ", ") + "."
}
