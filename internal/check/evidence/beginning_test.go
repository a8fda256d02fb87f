package evidence_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The log of a ZooKeeper broker begins at offset 10.
func TestALogThatBeginsLate(t *testing.T) {
	const day = 24 * time.Hour
	type files map[string]string
	const epochAt0, none = "0\n1\n0 0\n", finding.Severity(99)
	for _, c := range []struct {
		name, topic string
		// age is that of the first record, and span how much later the newest segment begins.
		age, span time.Duration
		files     files
		want      finding.Severity
	}{
		{name: "Kafka has moved the epoch", files: files{"t-0/leader-epoch-checkpoint": "0\n1\n0 10\n"}, want: none},
		{name: "somebody has deleted a segment", want: finding.Error},
		{name: "the broker was deleting it", files: files{"t-0/00000000000000000000.log.deleted": ""}, want: none},
		{name: "the log start is past it", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 10\n"}, want: none},
		{name: "it is tiered", files: files{"log-start-offset-checkpoint": "0\n1\nt 0 0\n"}, want: finding.Info},
		{name: "Confluent has tiered it", files: files{"t-0/00000000000000000000.tierstate": ""}, want: none},
		{name: "the default retention was due", age: 8 * day, want: finding.Warning},
		{name: "the log has outlived the default retention", age: 30 * day, span: 20 * day, want: finding.Error},
		{name: "no retention applies", topic: "__consumer_offsets", age: 8 * day, want: finding.Error},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := &batchtest.Partition{Topic: "t"}
			if c.topic != "" {
				p.Topic = c.topic
			}
			begins := time.Now().Add(-c.age)
			for i, at := range []time.Time{begins, begins, begins.Add(c.span)} {
				segment := batchtest.NewSegment(10 + int64(i))
				segment.Add(batchtest.NewBatch(10+int64(i), at.UnixMilli(), batchtest.KV("k", "v")))
				p.Segments = append(p.Segments, segment)
			}
			dir := t.TempDir()
			logDir := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Files: map[string][]byte{"meta.properties": []byte("version=0\nbroker.id=1\n")}}
			must(t, logDir.Write(dir))
			must(t, os.WriteFile(filepath.Join(dir, p.Topic+"-0", "leader-epoch-checkpoint"), []byte(epochAt0), 0o600))
			for name, content := range c.files {
				must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
			}

			s := storetest.Open(t, dir)
			listing, err := s.Dirs()[0].Partitions[0].Open()
			must(t, err)
			account, err := s.Evidence(listing).Partition(listing, evidence.Known{})
			must(t, err)
			got := none
			for _, f := range account.Findings {
				if f.Offset == 0 && f.LastOffset == 9 {
					got = f.Severity
				}
			}
			if got != c.want || (got == finding.Error) != (len(account.Missing) == 1) {
				t.Errorf("%v, want %v: %+v", got, c.want, account.Findings)
			}
		})
	}
}
