package store_test

import (
	"strconv"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

var newerKafka = With{Formatted, MetadataVersion(999)}

func TestANewerKafkaForbidsWrites(t *testing.T) {
	replays := option(func(o *store.Options) { o.Replays = true })
	beginTransaction := message.Named(message.Metadata(), "BeginTransactionRecord").New(0)
	Rows{
		{"a known release", "a", With{KRaft(0)}, ""},
		{"a newer one", "a", With{newerKafka}, "refused, one note"},
		{"in a run that replays the metadata", "a", With{newerKafka, replays}, "refused, one note"},
		{"the replay ends at damage", "a", With{KRaft(0), newerKafka, CorruptMetadata(1), replays}, "refused, one note"},
		{"the upgrade is in an unfinished transaction", "a", With{KRaft(0), Metadata(beginTransaction), newerKafka, replays}, "refused, one note"},
		{"the metadata log can't be read", "a", With{KRaft(0), Unreadable(MetadataLog), replays}, ""},
		{"--allow-newer", "a", With{newerKafka, option(func(o *store.Options) { o.AllowNewer = true })}, "one note"},
		{"on two nodes of a cluster", "a", With{newerKafka, Broker(1, "a", newerKafka)}, "refused, one note"},
		{"on a disk that isn't given", "a", With{Formatted, Disk("m", newerKafka, Withheld)}, ""},
		{"server.properties leads to that disk", "a", With{Formatted, Disk("m", newerKafka, Withheld), Config("metadata.log.dir=m", "0")}, "refused, one note"},
		{"--metadata leads to it", "a", With{Formatted, Disk("m", newerKafka, Withheld, metadataFlag(MetadataDir))}, "refused, one note"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		notes := strings.Count(strings.Join(s.Notes(), "\n"), "is newer than Kafka")
		return Those(If(s.MayWrite() != nil, "refused"), If(notes == 1, "one note"), If(notes > 1, "several notes"))
	})
}

func TestInWhichLogDirsAFaultMayBeANewFormat(t *testing.T) {
	otherCluster := Meta("version=1 node.id=0 cluster.id=other")
	newerNode := Broker(1, "a", newerKafka)
	Rows{
		{"a known release", "a", With{KRaft(0)}, "false"},
		{"its own metadata is newer", "a", With{newerKafka}, "true"},
		{"that of its cluster is", "a", With{Formatted, newerNode, Given("..")}, "true"},
		{"that of another cluster is", "a", With{otherCluster, newerNode}, "false"},
		{"the user has named it with --metadata", "a", With{otherCluster, newerNode, metadataFlag("../1")}, "true"},
		{"no cluster id, and given together", "a", With{newerNode}, "true"},
		{"the newer one has no cluster id", "a", With{Formatted, Broker(1, "a", MetadataVersion(999))}, "true"},
		{"no cluster id, and found by a search", "a", With{newerNode, Given("..")}, "false"},
		{"no cluster id, but its own metadata", "a", With{MetadataVersion(999), Given("..")}, "true"},
	}.Check(t, func(c *Cluster) string {
		f := finding.Finding{Code: finding.Unsupported, Severity: finding.Error, File: c.Path("0.log")}
		return strconv.FormatBool(c.Open().MarkUnsupported(&f))
	})
}

func TestWhichFaultsBecomeUnsupported(t *testing.T) {
	c := Changed(t, "a", newerKafka)
	for _, row := range []struct {
		code     finding.Code
		severity finding.Severity
		want     finding.Code
	}{
		{finding.BatchBadMagic, finding.Error, finding.Unsupported},
		{finding.BatchBadMagic, finding.Info, finding.BatchBadMagic},
		{finding.IndexMissing, finding.Warning, finding.IndexMissing},
	} {
		f := finding.Finding{Code: row.code, Severity: row.severity, File: c.Path("0.log")}
		if marked := c.Open().MarkUnsupported(&f); f.Code != row.want || marked != (row.want == finding.Unsupported) {
			t.Errorf("%+v: got %s, %t", row, f.Code, marked)
		}
	}
}

func TestWhereANewFormatMayBe(t *testing.T) {
	c := Changed(t, "a", newerKafka, Mkdir("remote-log-index-cache"), Given(".."))
	for _, file := range []string{"0.log", "meta.properties", "remote-log-index-cache/a.index"} {
		if !c.Open().MarkUnsupported(&finding.Finding{Code: finding.Unsupported, Severity: finding.Error, File: c.Path(file)}) {
			t.Errorf("not in %s", file)
		}
	}
}

// kafsck has found the log dir by a search, so only a file that it places in that log dir may have a new format.
func TestWhichLogDirACheckpointBelongsTo(t *testing.T) {
	Rows{
		{"the log dir is named like a partition", "a", With{newerKafka, Rename(".", "../kafka-1")}, "true"},
		{"it has no meta.properties", "a", With{newerKafka, Remove("meta.properties")}, "true"},
	}.Check(t, func(c *Cluster) string {
		c.Apply(Given(".."))
		f := finding.Finding{Code: finding.Unsupported, Severity: finding.Error, File: glob(c, "../*/"+HighWatermarks)[0]}
		return strconv.FormatBool(c.Open().MarkUnsupported(&f))
	})
}
