package logsegment_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// onlyAppended matches the topics whose batches were all appended one by one,
// and never compacted or converted.
var onlyAppended = regexp.MustCompile(`^(none|gzip|snappy|lz4|zstd|mixed|idem|txn|txn-open|lat-none|lat-gzip)-0$`)

// The append rule builds the same entries of both indexes as a leader wrote
// while it appended, for every release with v2 batches.
func TestAppendRuleBuildsWhatLeadersWrote(t *testing.T) {
	compared := 0
	for p := range fixture.Partitions(t, "legacy") {
		o := logsegment.Options{Version: version(t, p.Version), Rule: logsegment.Append, Interval: 256, MaxIndexSize: 4096}
		if p.Kind != fixture.Closed || o.Version.Before(1) || !onlyAppended.MatchString(p.Name) {
			continue
		}
		t.Run(p.String(), func(t *testing.T) {
			dir := p.Dir(t)
			recoverPartition(t, dir, o, func(base string, r *logsegment.Result, _ *producerstate.State) {
				for suffix, got := range map[string][]byte{".index": r.Offset.Bytes(), ".timeindex": r.Time.Bytes(), ".txnindex": r.Txn.Bytes()} {
					want, err := os.ReadFile(filepath.Join(dir, base+suffix))
					if os.IsNotExist(err) && suffix == ".txnindex" {
						err = nil
					}
					if err != nil {
						t.Fatal(err)
					}
					if !bytes.Equal(got, want) {
						t.Errorf("%s%s: got %x, want %x", base, suffix, got, want)
					}
					compared++
				}
			})
		})
	}
	if compared < 200 {
		t.Errorf("only %d files were compared", compared)
	}
}
