//go:build kafka || recipes

package oracle

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// Ledger writes records to partition 0 of topics, and remembers what the brokers have acknowledged.
type Ledger struct {
	// Cluster must be replaced after a restart of all brokers.
	Cluster *Cluster
	// Entries are the records of each topic, in the order of their offsets.
	Entries map[string][]Entry
	rounds  int
}

// Entry is a record as a consumer gets it.
type Entry struct {
	Offset int64
	Millis int64
	Value  string
	Kind   EntryKind
}

// EntryKind says which consumers get a record.
type EntryKind int

// The kinds of entry. A ledger has no markers.
const (
	Plain EntryKind = iota
	Committed
	Aborted
	Marker
)

// NewLedger returns an empty ledger.
func (cl *Cluster) NewLedger() *Ledger { return &Ledger{Cluster: cl, Entries: map[string][]Entry{}} }

// Write writes rounds to each topic. A round has a batch of a transaction, a plain batch, the transaction's second
// batch, its marker, and another plain batch. Every second transaction is aborted.
func (l *Ledger) Write(rounds int, topics ...string) {
	tb := l.Cluster.tb
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), Patience)
	defer cancel()
	plain := l.producer(topics)
	defer plain.Close()
	transactional := l.producer(topics, kgo.TransactionalID("ledger"), kgo.TransactionTimeout(2*Patience))
	defer transactional.Close()
	for range rounds {
		l.rounds++
		outcome, end := Committed, kgo.TryCommit
		if l.rounds%2 == 0 {
			outcome, end = Aborted, kgo.TryAbort
		}
		if err := transactional.BeginTransaction(); err != nil {
			tb.Fatal(err)
		}
		l.writeBatch(ctx, transactional, outcome, topics)
		l.writeBatch(ctx, plain, Plain, topics)
		l.writeBatch(ctx, transactional, outcome, topics)
		if err := transactional.EndTransaction(ctx, end); err != nil {
			tb.Fatal(err)
		}
		l.awaitMarkers(topics)
		l.writeBatch(ctx, plain, Plain, topics)
	}
}

// awaitMarkers waits for the markers that the coordinator writes after it has answered. Every run then writes the same
// batches at the same offsets.
func (l *Ledger) awaitMarkers(topics []string) {
	l.Cluster.tb.Helper()
	const latest = -1
	ends := map[string]int64{}
	for _, topic := range topics {
		ends[topic] = latest
	}
	l.Cluster.administer(func(ctx context.Context, client *kgo.Client) error {
		found, err := listOffsets(ctx, client, ends)
		for topic, end := range found {
			if end <= l.last(topic)+1 {
				return fmt.Errorf("%s has no marker at offset %d", topic, end)
			}
		}
		return err
	})
}

func (l *Ledger) last(topic string) int64 { return l.Entries[topic][len(l.Entries[topic])-1].Offset }

func (l *Ledger) client(opts ...kgo.Opt) *kgo.Client {
	l.Cluster.tb.Helper()
	client, err := kgo.NewClient(append(opts,
		kgo.SeedBrokers(l.Cluster.Address()), kgo.MetadataMinAge(100*time.Millisecond), kgo.UnknownTopicRetries(-1), kgo.RetryTimeout(Patience),
		kgo.RequestRetries(1000), kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
		kgo.ManualFlushing(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
	)...)
	if err != nil {
		l.Cluster.tb.Fatal(err)
	}
	return client
}

const recordsInBatch = 5

// producer is a client that tells when it has added a record to a batch. A flush before that could split the batch.
type producer struct {
	*kgo.Client
	batched chan struct{}
}

func (l *Ledger) producer(topics []string, opts ...kgo.Opt) *producer {
	p := &producer{batched: make(chan struct{}, recordsInBatch*len(topics))}
	p.Client = l.client(append(opts, kgo.WithHooks(p))...)
	return p
}

// OnProduceRecordPartitioned implements kgo.HookProduceRecordPartitioned.
func (p *producer) OnProduceRecordPartitioned(*kgo.Record, int32) { p.batched <- struct{}{} }

func (l *Ledger) writeBatch(ctx context.Context, client *producer, kind EntryKind, topics []string) {
	tb := l.Cluster.tb
	tb.Helper()
	var records []*kgo.Record
	var acknowledged sync.WaitGroup
	for _, topic := range topics {
		for i := range recordsInBatch {
			r := &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "%-100s", fmt.Sprint(topic, " ", len(l.Entries[topic])+i))}
			records = append(records, r)
			acknowledged.Add(1)
			client.Produce(ctx, r, func(_ *kgo.Record, err error) {
				defer acknowledged.Done()
				if err != nil {
					tb.Errorf("writing to %s: %v", topic, err)
				}
			})
		}
	}
	for range records {
		select {
		case <-client.batched:
		case <-ctx.Done():
		}
	}
	if err := client.Flush(ctx); err != nil {
		tb.Fatal(err)
	}
	acknowledged.Wait()
	for _, r := range records {
		l.Entries[r.Topic] = append(l.Entries[r.Topic], Entry{r.Offset, r.Timestamp.UnixMilli(), string(r.Value), kind})
	}
}

// Forget removes the records at offsets whose loss was accepted.
func (l *Ledger) Forget(topic string, lost offsets.Span) {
	l.Entries[topic] = slices.DeleteFunc(l.Entries[topic], func(e Entry) bool { return lost.Has(e.Offset) })
}

// Check fails the test if there are Differences. It writes a round first, which shows that the brokers accept records.
func (l *Ledger) Check(topics ...string) {
	l.Cluster.tb.Helper()
	l.Write(1, topics...)
	for _, difference := range l.Differences(topics...) {
		l.Cluster.tb.Error(difference)
	}
}

// Differences compares the ledger with what consumers get: from offset 0 with both isolation levels, and by time.
func (l *Ledger) Differences(topics ...string) (found []string) {
	l.Cluster.tb.Helper()
	all := l.consume(kgo.ReadUncommitted(), topics)
	committed := l.consume(kgo.ReadCommitted(), topics)
	for _, topic := range topics {
		if diff := difference(l.Entries[topic], without(Marker, all[topic])); diff != "" {
			found = append(found, topic+", read_uncommitted: "+diff)
		}
		if diff := difference(without(Aborted, l.Entries[topic]), without(Marker, committed[topic])); diff != "" {
			found = append(found, topic+", read_committed: "+diff)
		}
	}
	return append(found, l.wrongTimes(all)...)
}

func without(kind EntryKind, entries []Entry) []Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Kind == kind })
}

// difference describes how the records that a consumer got differ from those wanted, or returns "".
func difference(want, got []Entry) string {
	same := func(a, b Entry) bool { return a.Offset == b.Offset && a.Millis == b.Millis && a.Value == b.Value }
	if slices.EqualFunc(want, got, same) {
		return ""
	}
	onlyIn := func(these, others []Entry) offsets.Spans {
		var spans []offsets.Span
		for _, e := range these {
			if !slices.ContainsFunc(others, func(other Entry) bool { return same(e, other) }) {
				spans = append(spans, offsets.Span{First: e.Offset, Last: e.Offset})
			}
		}
		return offsets.Union(spans...)
	}
	return fmt.Sprintf("%d records instead of %d; missing: %v; unexpected: %v", len(got), len(want), onlyIn(want, got), onlyIn(got, want))
}

// consume reads each topic from offset 0 to the last entry. It continues after errors, as applications do, because a
// broker refuses to read remote segments until it has loaded their metadata.
func (l *Ledger) consume(level kgo.IsolationLevel, topics []string) map[string][]Entry {
	tb := l.Cluster.tb
	tb.Helper()
	unfinished := map[string]map[int32]kgo.Offset{}
	for _, topic := range topics {
		unfinished[topic] = map[int32]kgo.Offset{0: kgo.NewOffset().At(0)}
	}
	client := l.client(kgo.ConsumePartitions(unfinished), kgo.FetchIsolationLevel(level), kgo.KeepControlRecords(), kgo.FetchMaxWait(time.Second))
	defer client.Close()
	ctx, cancel := context.WithTimeout(tb.Context(), Patience)
	defer cancel()
	got := map[string][]Entry{}
	lastError := map[string]error{}
	waiting := slices.Clone(topics)
	for len(waiting) > 0 && ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(topic string, _ int32, err error) { lastError[topic] = err })
		for _, r := range fetches.Records() {
			e := Entry{Offset: r.Offset, Millis: r.Timestamp.UnixMilli(), Value: string(r.Value)}
			if r.Attrs.IsControl() {
				e.Kind = Marker
			}
			got[r.Topic] = append(got[r.Topic], e)
			if r.Offset >= l.last(r.Topic) {
				waiting = slices.DeleteFunc(waiting, func(topic string) bool { return topic == r.Topic })
			}
		}
	}
	for _, topic := range waiting {
		tb.Errorf("%s: the consumer is stuck after %d records: %v", topic, len(got[topic]), lastError[topic])
	}
	return got
}

// wrongTimes looks up the time of about one record in each segment. The answer must be the first record that isn't older.
func (l *Ledger) wrongTimes(all map[string][]Entry) (wrong []string) {
	l.Cluster.tb.Helper()
	const stride = 23
	for i := 0; ; i += stride {
		times := map[string]int64{}
		for topic, entries := range all {
			if i < len(entries) {
				times[topic] = entries[i].Millis
			}
		}
		if len(times) == 0 {
			return wrong
		}
		var found map[string]int64
		l.Cluster.administer(func(ctx context.Context, client *kgo.Client) (err error) {
			found, err = listOffsets(ctx, client, times)
			return err
		})
		for topic, millis := range times {
			first := slices.IndexFunc(all[topic], func(e Entry) bool { return e.Millis >= millis })
			if want := all[topic][first].Offset; found[topic] != want {
				wrong = append(wrong, fmt.Sprintf("%s: the time of offset %d leads to offset %d", topic, want, found[topic]))
			}
		}
	}
}

// listOffsets returns the offset at a time for partition 0 of each topic.
func listOffsets(ctx context.Context, client *kgo.Client, times map[string]int64) (map[string]int64, error) {
	r := kmsg.NewPtrListOffsetsRequest()
	for topic, millis := range times {
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Timestamp = millis
		r.Topics = append(r.Topics, kmsg.ListOffsetsRequestTopic{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}})
	}
	answer, err := r.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	found := map[string]int64{}
	for _, topic := range answer.Topics {
		if err := kerr.ErrorForCode(topic.Partitions[0].ErrorCode); err != nil {
			return nil, fmt.Errorf("%s: %w", topic.Topic, err)
		}
		found[topic.Topic] = topic.Partitions[0].Offset
	}
	return found, nil
}
