package transactions

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// told holds everything that a scan reports.
type told struct {
	summary      *Summary
	transactions []Transaction
	ghosts       []Ghost
	producers    map[int64]Producer
}

// readOne returns the report of one partition. reading may be nil.
func readOne(t *testing.T, dir string, reading ratelimit.Reading) (r *Report, err error) {
	t.Helper()
	for r, err = range Read(t.Context(), storetest.With(t, store.Options{Reading: reading}, dir), true) {
		break
	}
	return r, err
}

func scanDir(t *testing.T, dir string) told {
	t.Helper()
	report, err := readOne(t, dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := told{summary: &report.Summary, ghosts: report.GhostList, producers: map[int64]Producer{}}
	var again []Transaction
	for _, list := range []*[]Transaction{&r.transactions, &again} {
		if err := report.Ended(t.Context(), func(txn *Transaction) { *list = append(*list, *txn) }); err != nil {
			t.Fatal(err)
		}
		report.scan.kept, report.scan.tooManyToKeep = nil, true
	}
	if !reflect.DeepEqual(r.transactions, again) {
		t.Errorf("%s: a second pass finds other transactions than were kept", dir)
	}
	for _, txn := range report.OpenList {
		r.transactions = append(r.transactions, *txn)
	}
	report.EachProducer(func(p *Producer) { r.producers[p.ProducerID] = *p })
	return r
}

// The answers of running brokers about their partitions (ListOffsets and
// DescribeProducers) equal the results from their files.
func TestWhatBrokersSaid(t *testing.T) {
	compared, open := 0, 0
	for _, c := range []struct{ state, dir, truth string }{
		{"killed", "a/killed-recovered", "a/truth.json"},
		{"killed", "a-torn/torn-recovered", "a-torn/truth.json"},
		{"deleterecords", "a/stopped", "a/truth.json"},
		{"kraft", "a/clean/n2", "a/truth-clean.json"},
	} {
		root := fixture.State(t, c.state, c.dir, c.truth)
		data, err := os.ReadFile(filepath.Join(root, c.truth))
		if err != nil {
			t.Fatal(err)
		}
		var truth struct {
			Topics map[string]struct {
				Partitions map[string]struct {
					End      int64 `json:"end_offset"`
					Stable   int64 `json:"last_stable_offset"`
					Producer []struct {
						ID               int64 `json:"producer_id"`
						Epoch            int16 `json:"producer_epoch"`
						CoordinatorEpoch int32 `json:"coordinator_epoch"`
						LastSequence     int32 `json:"last_sequence"`
						TxnStart         int64 `json:"current_txn_start"`
					} `json:"producers"`
				} `json:"partitions"`
			} `json:"topics"`
		}
		if err := json.Unmarshal(data, &truth); err != nil {
			t.Fatal(err)
		}
		for topic, parts := range truth.Topics {
			for number, want := range parts.Partitions {
				name := fmt.Sprintf("%s-%s", topic, number)
				dirs, err := filepath.Glob(filepath.Join(root, c.dir, "*", name))
				if err != nil {
					t.Fatal(err)
				}
				if flat := filepath.Join(root, c.dir, name); len(dirs) == 0 {
					if _, err := os.Stat(flat); err == nil {
						dirs = []string{flat}
					}
				}
				if len(dirs) == 0 || strings.HasPrefix(topic, "__") {
					continue
				}
				got := scanDir(t, dirs[0])
				compared++
				if got.summary.LogEndOffset != want.End || got.summary.LastStableOffset != want.Stable || got.summary.Ghosts != 0 {
					t.Errorf("%s %s: %+v, want end %d, stable %d", c.dir, name, *got.summary, want.End, want.Stable)
				}
				for _, w := range want.Producer {
					p := got.producers[w.ID]
					coordinator := max(p.CoordinatorEpoch, 0) // the answer has 0 for none
					if p.ProducerEpoch != w.Epoch || coordinator != max(w.CoordinatorEpoch, 0) || p.LastSequence != w.LastSequence || p.CurrentTxnFirstOffset != w.TxnStart {
						t.Errorf("%s %s: %+v, want %+v", c.dir, name, p, w)
					}
					if w.TxnStart >= 0 {
						open++
					}
				}
			}
		}
	}
	if compared < 20 || open < 2 {
		t.Errorf("only %d partitions, %d open transactions were compared", compared, open)
	}
	t.Log(compared, "partitions,", open, "open transactions")
}

// Aborted transactions equal those in the .txnindex files that brokers wrote.
func TestAbortedAreThoseOfTheIndex(t *testing.T) {
	n := 0
	for p := range fixture.Partitions(t) {
		if p.Name != "txn-0" && !strings.HasPrefix(p.Name, "txn") {
			continue
		}
		dir := p.Dir(t)
		got := scanDir(t, dir)
		files, err := filepath.Glob(filepath.Join(dir, "*.txnindex"))
		if err != nil {
			t.Fatal(err)
		}
		var want, have []string
		for _, file := range files {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for r := bytes.NewReader(data); r.Len() >= 34; {
				var entry [34]byte
				if _, err := r.Read(entry[:]); err != nil {
					t.Fatal(err)
				}
				want = append(want, fmt.Sprint(be64(entry[2:]), be64(entry[10:]), be64(entry[18:])))
			}
		}
		for _, txn := range got.transactions {
			if txn.State == Aborted {
				have = append(have, fmt.Sprint(txn.ProducerID, txn.FirstOffset, txn.LastOffset))
			}
			if txn.AgeMs == nil || *txn.AgeMs < 0 {
				t.Errorf("%s: age of %+v", p, txn)
			}
		}
		if len(files) > 0 && !slices.Equal(have, want) {
			t.Errorf("%s: aborted %v, index %v", p, have, want)
		}
		n += len(want)
	}
	if n < 5 {
		t.Errorf("only %d aborted transactions", n)
	}
}

func be64(b []byte) (n int64) {
	for _, c := range b[:8] {
		n = n<<8 | int64(c)
	}
	return n
}

// partition writes a log of one segment, with a snapshot at its end.
func partition(t *testing.T, base int64, snapshot []batchtest.ProducerEntry, entries ...batchtest.Entry) string {
	t.Helper()
	s := batchtest.NewSegment(base, entries...)
	p := &batchtest.Partition{Topic: "pay", Number: 4, Segments: []*batchtest.Segment{s}, Files: map[string][]byte{}}
	p.Files[batchtest.FileName(s.Layout.NextOffset(), ".snapshot")] = batchtest.Snapshot(snapshot...)
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// data returns a transactional batch of one record.
func data(offset, time, producer int64) batchtest.Batch {
	b := batchtest.NewBatch(offset, time, batchtest.Record{Value: []byte("v")})
	b.ProducerID, b.ProducerEpoch, b.BaseSequence = producer, 3, 0
	b.Attributes |= batchtest.AttrTransactional
	return b
}

func TestSnapshotAndLog(t *testing.T) {
	open := func(producer, first int64) batchtest.ProducerEntry {
		return batchtest.ProducerEntry{ProducerID: producer, ProducerEpoch: 3, CurrentTxnFirstOffset: first, LastOffset: first, CoordinatorEpoch: -1}
	}
	const epoch = 1_700_000_000_000
	log := []batchtest.Entry{
		data(100, epoch, 1), data(101, epoch+1000, 2),
		batchtest.Marker(102, epoch+2000, 1, 3, true, 7),
		data(103, epoch+60_000, 3),
	}
	// The log and the snapshot agree.
	got := scanDir(t, partition(t, 100, []batchtest.ProducerEntry{open(2, 101), open(3, 103)}, log...))
	if s := got.summary; s.Open != 2 || s.Committed != 1 || s.LastStableOffset != 101 || s.LogEndOffset != 104 || s.Ghosts != 0 || *s.BlockedBy != 2 {
		t.Errorf("%+v", *s)
	}
	if c := got.transactions[0]; c.State != Committed || c.FirstOffset != 100 || c.LastOffset != 102 || *c.AgeMs != 60_000 || c.CoordinatorEpoch != 7 || c.Abort != nil {
		t.Errorf("%+v", c)
	}
	if o := got.transactions[1]; o.ProducerID != 2 || *o.AgeMs != 59_000 || o.ProducerEpoch != 3 || o.Records != 1 || o.Abort != nil { // no coordinator's log was read
		t.Errorf("%+v", o)
	}
	// According to the log, producer 1 has ended its transaction.
	got = scanDir(t, partition(t, 100, []batchtest.ProducerEntry{open(1, 100), open(2, 101), open(3, 103)}, log...))
	if s := got.summary; s.Ghosts != 1 || s.Open != 2 || len(got.ghosts) != 1 || got.ghosts[0].ProducerID != 1 || got.ghosts[0].FirstOffset != 100 {
		t.Errorf("%+v %+v", *s, got.ghosts)
	}
	// Producer 9 began before the first record of the log: a broker uses the log
	// start instead.
	got = scanDir(t, partition(t, 100, []batchtest.ProducerEntry{open(9, 40), open(2, 101), open(3, 103)}, log...))
	if s := got.summary; s.Ghosts != 0 || s.Open != 3 || s.LastStableOffset != 100 || *s.BlockedBy != 9 {
		t.Errorf("%+v", *s)
	}
	if o := got.transactions[1]; o.ProducerID != 9 || o.FromSnapshot == nil || o.AgeMs != nil {
		t.Errorf("%+v", o)
	}
}

// After a clean stop without snapshots, the broker has no open transactions,
// whatever the log contains.
func TestForgottenTransactions(t *testing.T) {
	dir := partition(t, 100, nil, data(100, 1000, 1), data(101, 1000, 2))
	if err := os.Remove(filepath.Join(dir, batchtest.FileName(102, ".snapshot"))); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"cleaner-offset-checkpoint", ".kafka_cleanshutdown"} {
		if err := os.WriteFile(filepath.Join(dir, "..", file), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		s, clean := scanDir(t, dir).summary, file == ".kafka_cleanshutdown"
		if clean && (s.Forgotten != 2 || s.Open != 0 || s.LastStableOffset != 102 || s.BlockedBy != nil) ||
			!clean && (s.Forgotten != 0 || s.Open != 2 || s.LastStableOffset != 100 || *s.BlockedBy != 1) {
			t.Errorf("clean %v: %+v", clean, *s)
		}
	}
}

// A broker doesn't load a partition that it is deleting, but its log still has an end.
func TestPartitionThatIsBeingDeleted(t *testing.T) {
	dir := partition(t, 100, nil, data(100, 1000, 1), data(101, 1000, 2))
	deleted := dir + ".0123456789abcdef0123456789abcdef-delete"
	if err := os.Rename(dir, deleted); err != nil {
		t.Fatal(err)
	}
	if got := scanDir(t, deleted); got.summary.LogEndOffset != 102 || got.summary.LastStableOffset != 100 || got.transactions[0].Abort != nil {
		t.Errorf("%+v", *got.summary)
	}
}

// A run reads each log once, and the metadata once for all partitions.
func TestLogDirIsReadOnce(t *testing.T) {
	for _, partitions := range []int{2, 20} {
		root := fixture.Copy(t, "kafka-4.4.0/closed")
		segment := batchtest.NewSegment(0)
		for i := range int64(2000) {
			segment.Add(data(2*i, 1000, 1).WithProducer(1, 0, int32(i)), batchtest.Marker(2*i+1, 1000, 1, 0, i%9 > 0, 0))
		}
		for n := range partitions {
			if _, err := (&batchtest.Partition{Topic: "more", Number: n, Segments: []*batchtest.Segment{segment}}).Write(root); err != nil {
				t.Fatal(err)
			}
		}
		s, ended := storetest.Open(t, root), 0
		for r, err := range Read(t.Context(), s, true) {
			if err != nil || r.Ended(t.Context(), func(*Transaction) { ended++ }) != nil {
				t.Fatal(err)
			}
		}
		if read, size := s.FS().Counts().Bytes, s.Size().All; ended < 2000*partitions || read > size*3/2 {
			t.Errorf("%d partitions: %d transactions; read %d bytes of %d", partitions, ended, read, size)
		}
	}
}
