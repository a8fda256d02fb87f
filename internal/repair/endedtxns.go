package repair

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/text"
)

// A producer snapshot may still list a transaction as open although it has ended (finding.TransactionGhost). A broker
// that loads the snapshot blocks read_committed consumers at that transaction.
//
// The receiver p holds the repair plan for one partition, and r is one of its replicas. r.Findings are the faults that
// the check has found in it, and r.Listing has its files.

// planClosingEndedTxns plans to mark such transactions as closed in the snapshot. Unlike rebuilding the snapshot from
// the log, this works if the last batch is incomplete, and keeps the producers whose batches were compacted away.
func (p *partition) planClosingEndedTxns(r *replica) {
	endedButListedOpen := func(f *finding.Finding) bool { return f.Code == finding.TransactionGhost }
	first := slices.IndexFunc(r.Findings, endedButListedOpen)
	// In two cases the snapshot is rebuilt from the log instead. If the repair rewrites the log, or the log has lost
	// offsets (Holes), the batches that it gets back may belong to these transactions. And a snapshot that never
	// matched the log (WrongSnapshot) has more faults than these.
	isWrong := func(f *finding.Finding) bool { return f.Detail.WrongSnapshot }
	if first < 0 || r.logRewritten || p.Verdict.Holes(&r.Copy) != nil || r.Found(isWrong) {
		return
	}
	// The finding names the snapshot that the broker would load.
	name := filepath.Base(r.Findings[first].File)
	i := slices.IndexFunc(r.Listing.Snapshots, func(e logdir.Entry) bool { return e.Name == name })
	if i < 0 {
		return
	}
	snapshot := logdir.Parse(&r.Listing.Snapshots[i], statefile.ReadProducerSnapshot)
	if !snapshot.OK() {
		return
	}
	ended := make(map[int64]bool)
	for _, f := range r.Findings {
		if endedButListedOpen(f) {
			ended[*f.Detail.ProducerID] = true
			r.markHandled(f) // so that the plan doesn't deal with this finding again
		}
	}
	entries := snapshot.Value.Entries
	for i := range entries {
		if ended[entries[i].ProducerID] {
			entries[i].CurrentTxnFirstOffset = -1
		}
	}
	description := "close " + text.Count(len(ended), "finished transaction") + " in " + name
	// setFile writes nothing yet. It adds a step with the file's new content to the plan.
	p.setFile(r, name, statefile.AppendProducerSnapshot(nil, entries), Rebuild, description)
}
