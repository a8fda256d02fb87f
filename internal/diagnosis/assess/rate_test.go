package assess

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// endedLog is a partition whose first log has one batch, and then unreadable bytes.
type endedLog struct {
	broker      string // "running", "crashed", "stopped", or "" for a copy
	dir         string // "t-0" unless it is set
	isRolled    bool
	isIndexed   bool   // the .index has an entry for the unreadable bytes
	isLegacy    bool   // the batch has the format v0
	after, size int64  // one of them is set: the number of unreadable bytes, or the size of the file
	written     []byte // the beginning of the unreadable bytes; the rest are zeros
	config      string
}

// open returns the store, and an error about the unreadable bytes.
func (l endedLog) open(t *testing.T, code finding.Code) (*store.Store, finding.Finding) {
	t.Helper()
	logDir := t.TempDir()
	partition := filepath.Join(logDir, "t-0")
	if l.dir != "" {
		partition = filepath.Join(logDir, l.dir)
	}
	batch := batchtest.NewBatch(0, 1000, batchtest.KV("key", "value")).Encode()
	if l.isLegacy {
		batch = batchtest.Message{Key: []byte("key"), Value: []byte("value")}.Append(nil)
	}
	f := finding.At(code, write(t, filepath.Join(partition, batchtest.FileName(0, ".log")), string(batch)+string(l.written)))
	f.Position = int64(len(batch))
	f.EndPosition = max(l.size, f.Position+l.after)
	if err := os.Truncate(f.File, f.EndPosition); err != nil {
		t.Fatal(err)
	}
	if l.isRolled {
		write(t, filepath.Join(partition, batchtest.FileName(50, ".log")), "")
	}
	if l.isIndexed {
		entry := batchtest.IndexEntry{Offset: 1, Position: f.Position}
		write(t, filepath.Join(partition, batchtest.FileName(0, ".index")), string(batchtest.AppendIndex(nil, 0, entry)))
	}
	if l.broker != "" {
		write(t, filepath.Join(logDir, "meta.properties"), "version=0\nbroker.id=1\n")
	}
	switch l.broker {
	case "running":
		locktest.Hold(t, logDir)
	case "stopped":
		write(t, filepath.Join(logDir, ".kafka_cleanshutdown"), "")
	}
	var o store.Options
	if l.config != "" {
		o.Config = write(t, filepath.Join(t.TempDir(), "server.properties"), "broker.id=1\nzookeeper.connect=z\n"+l.config)
	}
	s := storetest.With(t, o, partition)
	return s, f
}

func TestRateTheEndOfALog(t *testing.T) {
	const zeros, torn = finding.LogZeroTail, finding.LogTornTail
	const note, warning, fault = finding.Info, finding.Warning, finding.Error
	deleted := "t-0." + strings.Repeat("a", 32) + "-delete"
	for name, c := range map[string]struct {
		log      endedLog
		code     finding.Code
		severity finding.Severity
		outcome  outcome.Outcome
	}{
		"zeros beside a running broker":     {endedLog{broker: "running", after: 4096}, zeros, note, outcome.Fine},
		"being written":                     {endedLog{broker: "running", after: 30}, torn, note, outcome.Fine},
		"torn by a crash":                   {endedLog{broker: "crashed", after: 30}, torn, warning, outcome.Fine},
		"zeros after a crash":               {endedLog{broker: "crashed", after: 61}, zeros, warning, outcome.Incomplete},
		"too few for a batch":               {endedLog{broker: "crashed", after: 60}, zeros, warning, outcome.Fine},
		"enough for a message":              {endedLog{broker: "crashed", after: 26, isLegacy: true}, zeros, warning, outcome.Incomplete},
		"too few for a message":             {endedLog{broker: "crashed", after: 25, isLegacy: true}, zeros, warning, outcome.Fine},
		"preallocated at a crash":           {endedLog{broker: "crashed", size: 1 << 20}, zeros, warning, outcome.Fine},
		"preallocated, but indexed":         {endedLog{broker: "crashed", size: 1 << 20, isIndexed: true}, zeros, warning, outcome.Incomplete},
		"torn in a rolled segment":          {endedLog{broker: "crashed", after: 30, isRolled: true}, torn, fault, outcome.Damage},
		"torn after a clean shutdown":       {endedLog{broker: "stopped", after: 30}, torn, fault, outcome.Damage},
		"zeros after a clean shutdown":      {endedLog{broker: "stopped", size: 1 << 20}, zeros, fault, outcome.Damage},
		"zeros in a deleted partition":      {endedLog{broker: "stopped", dir: deleted, after: 4096}, zeros, note, outcome.Fine},
		"those in its rolled segment":       {endedLog{broker: "stopped", dir: deleted, after: 4096, isRolled: true}, zeros, fault, outcome.Damage},
		"torn in a deleted partition":       {endedLog{broker: "stopped", dir: deleted, after: 30}, torn, warning, outcome.Fine},
		"torn in a copy":                    {endedLog{after: 30}, torn, fault, outcome.Damage},
		"preallocated in a copy":            {endedLog{size: 1 << 20}, zeros, warning, outcome.Fine},
		"other zeros in a copy":             {endedLog{after: 4096}, zeros, warning, outcome.Incomplete},
		"indexed zeros in a copy":           {endedLog{size: 1 << 20, isIndexed: true}, zeros, fault, outcome.Damage},
		"a copy that ends in a base offset": {endedLog{after: 7}, zeros, fault, outcome.Damage},
		"no tail":                           {endedLog{broker: "crashed", after: 7}, finding.LogZeroHole, fault, outcome.Damage},
	} {
		t.Run(name, func(t *testing.T) {
			s, f := c.log.open(t, c.code)
			p := s.Targets()[0].Partition
			if In(s).Rate(p, p.Segments[0].Log, &f); f.Severity != c.severity || finding.OutcomeOf(&f) != c.outcome {
				t.Errorf("got %s", f.AppendJSON(nil))
			}
		})
	}
}

func TestWhichDamageIsATornBatchBeforeZeros(t *testing.T) {
	const mismatch = finding.BatchCRCMismatch
	for name, c := range map[string]struct {
		log    endedLog
		code   finding.Code
		isTorn bool
	}{
		"after a crash":          {endedLog{broker: "crashed", size: 1 << 20}, mismatch, true},
		"another kind of damage": {endedLog{broker: "crashed", size: 1 << 20}, finding.LogZeroHole, false},
		"not preallocated":       {endedLog{broker: "crashed", size: 9000}, mismatch, false},
		"in a rolled segment":    {endedLog{broker: "crashed", size: 1 << 20, isRolled: true}, mismatch, false},
		"after a clean shutdown": {endedLog{broker: "stopped", size: 1 << 20}, mismatch, false},
		"in a copy":              {endedLog{size: 1 << 20}, mismatch, false},
	} {
		c.log.written = batchtest.NewBatch(1, 1000, batchtest.KV("key", strings.Repeat("v", 1000))).Encode()[:200]
		s, f := c.log.open(t, c.code)
		p := s.Targets()[0].Partition
		if got := In(s).IsTornBeforeZeros(p, p.Segments[0].Log, &f); got != c.isTorn {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestOnlyTheSizeOfALogShowsUnusedSpace(t *testing.T) {
	for name, c := range map[string]struct {
		log          endedLog
		segmentBytes int64 // 0 if it is unknown
		want         Zeros
	}{
		"whole mebibytes":                 {endedLog{size: 3 << 20}, 0, PreallocatedZeros},
		"a round decimal size":            {endedLog{size: 500_000}, 0, PreallocatedZeros},
		"whole pages":                     {endedLog{size: 5 * pageSize}, 0, UnclearZeros},
		"a page of zeros":                 {endedLog{after: pageSize}, 0, UnclearZeros},
		"less than a page":                {endedLog{after: pageSize - 1}, 0, UnwrittenZeros},
		"the size of a segment":           {endedLog{size: 9001}, 9001, PreallocatedZeros},
		"a byte less":                     {endedLog{size: 9000}, 9001, UnwrittenZeros},
		"round, but not segment.bytes":    {endedLog{size: 1 << 20}, 2 << 20, UnwrittenZeros},
		"segment.bytes was changed":       {endedLog{size: 2 << 20, config: "log.preallocate=true"}, 1 << 20, PreallocatedZeros},
		"trimmed by a restart":            {endedLog{size: 9000, config: "log.preallocate=true"}, 1 << 20, UnwrittenZeros},
		"nearly full, if it preallocates": {endedLog{after: 100, config: "log.preallocate=true"}, 0, UnclearZeros},
		"the broker's odd segment size":   {endedLog{size: 9001, config: "log.segment.bytes=9001"}, 0, PreallocatedZeros},
	} {
		c.log.broker = "crashed"
		s, f := c.log.open(t, finding.LogZeroTail)
		if c.segmentBytes > 0 {
			o := store.Options{Config: s.ConfigPath(), TopicFlags: store.TopicFlags{SegmentBytes: &c.segmentBytes}}
			s = storetest.With(t, o, s.GivenPaths()...)
		}
		p := s.Targets()[0].Partition
		if got := In(s).ZerosAtEnd(p, p.Newest().Log, f.Position); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestATopicThatNeverPreallocatesHasNoUnusedSpace(t *testing.T) {
	path := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "many-0")
	s := storetest.With(t, store.Options{}, path)
	clusters, err := s.Clusters()
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]Zeros{"false": UnwrittenZeros, "true": UnclearZeros} {
		clusters[0].Configs[cluster.Resource{Type: "topic", Name: "many"}] = map[string]string{"preallocate": value}
		s = storetest.With(t, store.Options{Clusters: clusters}, path)
		p := s.Targets()[0].Partition
		log := *p.Newest().Log
		log.Size += pageSize
		if got := In(s).ZerosAtEnd(p, &log, p.Newest().Log.Size); got != want {
			t.Errorf("preallocate=%s: got %d, want %d", value, got, want)
		}
	}
}

func TestNoSegmentHasARoundSizeOf0OrAbove2GiB(t *testing.T) {
	if isRound(0) || isRound(2<<30) || !isRound(2047<<20) {
		t.Error("the limits are wrong")
	}
}
