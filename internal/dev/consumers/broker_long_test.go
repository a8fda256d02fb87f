//go:build long

package consumers

import (
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func deleteSnapshots(_ *broker, snapshots map[string][]byte) {
	for name := range snapshots {
		snapshots[name] = nil
	}
}

func restoreOlderSnapshot(b *broker, snapshots map[string][]byte) {
	older := b.bases[1+b.dice.IntN(len(b.bases)-1)]
	snapshots[batchtest.FileName(logEnd, ".snapshot")] = snapshots[batchtest.FileName(older, ".snapshot")]
}
