//go:build kafka

package histories

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

const flipsPerHistory = 40

// checkAborts checks the law aborts. The copy has no cleaner-offset-checkpoint, so the law also shows that the check of
// a .txnindex doesn't need the cleaner's offset.
func (h history) checkAborts(partition string) {
	listing, err := logdir.NewFS(h.Context(), logdir.FSOptions{}).Partition(partition)
	must(h.T, err)
	copied := copyInto(h.T, h.TempDir(), partition)
	log := readStoredLog(h.T, copied, situation.LogStartOf(listing).Value)
	rightlyDropped := log.droppedBatches()
	if len(rightlyDropped) == 0 || h.warnsAboutAborts(copied) {
		return // nothing is aborted, or Kafka itself has written an entry that hides another
	}
	for range flipsPerHistory {
		index := pick(h.dice, log.txnIndexes)
		at, bit := h.randomBit(len(index.content))
		index.content[at] ^= bit
		if !slices.Equal(log.droppedBatches(), rightlyDropped) {
			undo := damage{file: index.file, content: index.content}.apply(h.T)
			h.law("aborts", h.warnsAboutAborts(copied), "%s/%s: the bit %#x at %d passes", filepath.Base(partition), filepath.Base(index.file), bit, at)
			undo()
		}
		index.content[at] ^= bit
	}
}

// randomBit chooses one of the low bits of a producer id or an offset in a .txnindex. These give plausible values.
func (h history) randomBit(size int) (position int, mask byte) {
	const versionSize, fieldSize, fields, lowBits = 2, 8, 4, 10
	entry := h.dice.IntN(size/indexfile.TxnEntrySize) * indexfile.TxnEntrySize
	endOfField := entry + versionSize + (1+h.dice.IntN(fields))*fieldSize
	bit := h.dice.IntN(lowBits)
	return endOfField - 1 - bit/8, 1 << (bit % 8)
}

// warnsAboutAborts reports whether sanity-check has a warning or an error about a .txnindex.
func (h history) warnsAboutAborts(partition string) bool {
	return slices.ContainsFunc(findingsIn(h.T, partition), func(r reported) bool {
		return filepath.Ext(r.File) == ".txnindex" && r.Severity != finding.Info.String()
	})
}
