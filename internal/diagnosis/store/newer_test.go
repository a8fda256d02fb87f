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

// futureLevel is a metadata.version that no known release has.
const futureLevel = 999

var newerKafka = With{Formatted, MetadataVersion(futureLevel)}

// If any metadata log that the run can see shows a Kafka newer than kafsck, writes are "refused", and the cluster gets "one note". ""
// means that writes are allowed, and that there is no note.
func TestANewerKafkaForbidsWrites(t *testing.T) {
	replays := option(func(o *store.Options) { o.Replays = true })
	beginTransaction := message.Named(message.Metadata(), "BeginTransactionRecord").New(0)
	Rows{
		{"a known release", "a", With{KRaft(0)}, ""},
		{"a newer release", "a", With{newerKafka}, "refused, one note"},
		{"a newer release, in a run that replays the metadata", "a", With{newerKafka, replays}, "refused, one note"},
		{"the upgrade is found even if the replay ends at earlier damage", "a", With{KRaft(0), newerKafka, CorruptMetadata(1), replays}, "refused, one note"},
		{"the upgrade is in an unfinished transaction",
			"a", With{KRaft(0), Metadata(beginTransaction), newerKafka, replays}, "refused, one note"},
		{"an unreadable metadata log shows no newer release", "a", With{KRaft(0), Unreadable(MetadataLog), replays}, ""},
		{"--allow-newer allows writes, but keeps the note",
			"a", With{newerKafka, option(func(o *store.Options) { o.AllowNewer = true })}, "one note"},
		{"two newer nodes of one cluster share a note", "a", With{newerKafka, Broker(1, "a", newerKafka)}, "refused, one note"},

		// The newer metadata log is on the disk "m", which the user doesn't give.
		{"nothing leads to that disk", "a", With{Formatted, Disk("m", newerKafka, Withheld)}, ""},
		{"server.properties leads to that disk",
			"a", With{Formatted, Disk("m", newerKafka, Withheld), Config("metadata.log.dir=m", "0")}, "refused, one note"},
		{"--metadata leads to that disk", "a", With{Formatted, Disk("m", newerKafka, Withheld, metadataFlag(MetadataDir))}, "refused, one note"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		notes := strings.Count(strings.Join(s.Notes(), "\n"), "is newer than Kafka")
		return Those(If(s.MayWrite() != nil, "refused"), If(notes == 1, "one note"), If(notes > 1, "several notes"))
	})
}

// A Kafka that is newer than kafsck may write formats that look like damage. That explanation only holds in the cluster whose metadata
// log shows the newer release. "true" means that it holds for a fault in a log of broker 0. Given("..") makes kafsck find the log dirs
// by searching their parent.
func TestInWhichLogDirsAFaultMayBeANewFormat(t *testing.T) {
	otherCluster := Meta("version=1 node.id=0 cluster.id=other")
	newerNode := Broker(1, "a", newerKafka)
	Rows{
		{"a known release", "a", With{KRaft(0)}, "false"},
		{"the log dir's own metadata is newer", "a", With{newerKafka}, "true"},
		{"another node of the cluster is newer", "a", With{Formatted, newerNode, Given("..")}, "true"},
		{"a node of another cluster is newer", "a", With{otherCluster, newerNode}, "false"},
		{"--metadata applies to every cluster", "a", With{otherCluster, newerNode, metadataFlag("../1")}, "true"},

		// Without a cluster id, log dirs count as one cluster if the user has named them, but not if a search has found them.
		{"broker 0 has no cluster id, and both are named", "a", With{newerNode}, "true"},
		{"the newer node has no cluster id, and both are named", "a", With{Formatted, Broker(1, "a", MetadataVersion(futureLevel))}, "true"},
		{"broker 0 has no cluster id, and a search finds both", "a", With{newerNode, Given("..")}, "false"},
		{"a search finds broker 0, whose own metadata is newer", "a", With{MetadataVersion(futureLevel), Given("..")}, "true"},
	}.Check(t, func(c *Cluster) string {
		f := finding.Finding{Code: finding.Unsupported, Severity: finding.Error, File: c.Path("0.log")}
		return strconv.FormatBool(c.Open().MarkUnsupported(&f))
	})
}

// With a Kafka that is newer than kafsck, an unknown magic byte may be a new format, so that error is reported as unsupported. The same
// finding keeps its code if it is a mere info. So does a missing index, which no new format explains.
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

// The metadata shows a Kafka that is newer than kafsck, so a fault in any file of that log dir may be a new format. kafsck must find the
// log dir from the path of a file in a partition, in the log dir itself, or in its cache of remote indexes. Given("..") makes it search
// for the log dir, because for a named one, it would accept any file whose cluster is unknown.
func TestWhereANewFormatMayBe(t *testing.T) {
	c := Changed(t, "a", newerKafka, Mkdir("remote-log-index-cache"), Given(".."))
	for _, file := range []string{"0.log", "meta.properties", "remote-log-index-cache/a.index"} {
		if !c.Open().MarkUnsupported(&finding.Finding{Code: finding.Unsupported, Severity: finding.Error, File: c.Path(file)}) {
			t.Errorf("not in %s", file)
		}
	}
}

// The metadata shows a Kafka that is newer than kafsck, so a fault in a checkpoint of that log dir may be a new format ("true"). kafsck
// has found the log dir by a search, and must tie the checkpoint to it by its path. It would fail to if it took the checkpoint's
// directory for a partition, as the name or the lack of meta.properties might suggest.
func TestWhichLogDirACheckpointBelongsTo(t *testing.T) {
	Rows{
		{"the log dir is named like a partition", "a", With{newerKafka, Rename(".", "../kafka-1")}, "true"},
		{"the log dir has no meta.properties", "a", With{newerKafka, Remove("meta.properties")}, "true"},
	}.Check(t, func(c *Cluster) string {
		c.Apply(Given(".."))
		f := finding.Finding{Code: finding.Unsupported, Severity: finding.Error, File: glob(c, "../*/"+HighWatermarks)[0]}
		return strconv.FormatBool(c.Open().MarkUnsupported(&f))
	})
}
