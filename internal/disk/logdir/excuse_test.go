//go:build unix

package logdir

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Damage that disappears when the log is read again isn't reported. Damage that
// remains is, and so is all damage without a running broker.
func TestDamageOfAMoment(t *testing.T) {
	batch := func(offset int64) []byte {
		return batchtest.NewBatch(offset, 1000, batchtest.Record{Value: bytes.Repeat([]byte("v"), 90)}).Encode()
	}
	a, b, c := batch(0), batch(1), batch(2)
	small := batchtest.NewBatch(1, 1000, batchtest.Record{Value: []byte("v")}).Encode()
	bad := slices.Clone(b)
	bad[90] ^= 1
	zeros := make([]byte, 4096)
	written := func(parts ...[]byte) []byte { return slices.Concat(parts...) }
	const log, next = "00000000000000000000.log", "00000000000000000009.log"
	for _, x := range []struct {
		name      string
		read, now []byte // nil: the log was deleted
		rolled    bool   // whether there is a newer segment now
		renamed   bool   // whether it is called ".deleted" now
		code      finding.Code
		excused   bool
	}{
		{name: "preallocated", read: written(a, b, zeros), now: written(a, b, zeros), code: finding.LogZeroTail, excused: true},
		{name: "torn", read: written(a, b[:70]), now: written(a, b[:70]), code: finding.LogTornTail, excused: true},
		{name: "rolled and trimmed", read: written(a, b, zeros), now: written(a, b), rolled: true, code: finding.LogZeroTail, excused: true},
		{name: "rolled and not trimmed", read: written(a, b, zeros), now: written(a, b, zeros), rolled: true, code: finding.LogZeroTail},
		{name: "torn, written on and rolled", read: written(a, b[:70]), now: written(a, b, c), rolled: true, code: finding.LogTornTail, excused: true},
		{name: "torn and rolled", read: written(a, b[:70]), now: written(a, b[:70]), rolled: true, code: finding.LogTornTail},
		{name: "rolled, trimmed and deleted", read: written(a, b, zeros), now: written(a, b), rolled: true, renamed: true, code: finding.LogZeroTail, excused: true},
		{name: "rolled and deleted for good", read: written(a, b, zeros), rolled: true, code: finding.LogZeroTail, excused: true},
		{name: "written over zeros", read: written(a, b[:90], zeros), now: written(a, b, zeros), code: finding.BatchCRCMismatch, excused: true},
		{name: "written over zeros, not done yet", read: written(a, b[:90], zeros), now: written(a, b[:90], zeros), code: finding.BatchCRCMismatch},
		{name: "written over zeros, and the next one is", read: written(a, b[:90], zeros), now: written(a, b, c[:64]), code: finding.BatchCRCMismatch, excused: true},
		{name: "damaged and deleted for good", read: written(a, bad, c), rolled: true, code: finding.BatchCRCMismatch},
		{name: "cut and written anew", read: written(a, b, c[:70]), now: written(a, small, c, c), rolled: true, code: finding.LogTornTail, excused: true},
		{name: "damaged", read: written(a, bad, c), now: written(a, bad, c), code: finding.BatchCRCMismatch},
	} {
		for _, live := range []bool{true, false} {
			files := map[string][]byte{}
			switch {
			case x.now != nil && x.renamed:
				files[log+".deleted"] = x.now
			case x.now != nil:
				files[log] = x.now
			}
			if x.rolled {
				files[next] = nil
			}
			path := filepath.Join(locktest.Partition(t, live, files), log)
			var found *finding.Finding
			for _, err := range recordbatch.NewScanner(bytes.NewReader(x.read), int64(len(x.read)), recordbatch.Options{File: path}).Batches() {
				if damage, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
					f := finding.FromCorrupt(damage)
					found = &f
					break
				}
			}
			if found == nil || found.Code != x.code {
				t.Fatalf("%s: %+v", x.name, found)
			}
			judge := liveWriteFilter{retryBudget: retryBudget{maxRereadTime - 3*rereadPause}}
			if isExplained := judge.explain(found) != ""; isExplained != (live && x.excused) {
				t.Errorf("%s, broker %v: %s", x.name, live, found.AppendJSON(nil))
			}
		}
	}
}
