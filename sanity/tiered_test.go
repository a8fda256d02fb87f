package sanity

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The checkpoint ends with epoch 3, and the offsets 0 and 1 are remote.
func TestWhetherRemoteOffsetsReachALaterEpoch(t *testing.T) {
	const unlisted = -1
	local := func(epoch int32) step { return altered(2, func(b *batchtest.Batch) { b.LeaderEpoch = epoch }) }
	for _, c := range []struct {
		name     string
		uploaded int32
		local    step
		want     bool
	}{
		{"both show it", 4, local(4), true},
		{"the uploads contradict it", 3, local(4), false},
		{"the local batch contradicts it", 4, local(3), false},
		{"only the local batch is known", unlisted, local(4), true},
		{"the local log is empty", 4, withFile("2.log", []byte{}), true},
		{"the local log has no epochs", 4, asV1, true},
		{"there is no local log", 4, lacking(".log"), true},
	} {
		bounds := tier.Range{LocalStart: 2}
		if c.uploaded != unlisted {
			bounds.Catalog.Segments = []remotelog.Segment{{Offsets: offsets.Span{Last: 1}, Epochs: []statefile.EpochEntry{{Epoch: c.uploaded}}}}
		}
		if got := newCheckOf(t, "pp|p", c.local, expiredHead).hasRemoteEpochAfter(3, bounds); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestABrokerWithoutTieringOnlyHarmsTieredTopics(t *testing.T) {
	expect(t, "a local topic", "p", "!remote-unreachable", withConfig("process.roles=broker"))
}

// uploaded turns the segments into the objects of a remote folder. It must be the last step.
func uploaded(s *scene) {
	const id = "zWqu3SQhQPOHDUCHHE0koQ"
	objects := zoo.Tree{}
	for name, data := range s.files {
		if offset, suffix, _ := strings.Cut(name, "."); len(offset) == 20 {
			objects[offset+"-"+id+"."+suffix] = data
		}
	}
	s.files, s.dir, s.targets = objects, "small-0-"+id, []string{"."}
}

func TestAMissingRemoteIndexIsAnErrorIfOthersWereDownloaded(t *testing.T) {
	expect(t, "one .index", "pp|pp", "error index-missing", lacking("2.index"), uploaded)
	expect(t, "all time indexes", "pp|pp", "!error index-missing", lacking("2.index", ".timeindex"), uploaded)
	expect(t, "all indexes of one segment", "pp|A-", "error txnindex-entry-missing", lacking("2.index", "2.timeindex", "2.txnindex"), uploaded)
}

func TestEpochsThatBeginAtTheLogStartCoverTheRemoteOffsets(t *testing.T) {
	tiered := withMetadata(21, cluster.UUID{1, 2, 3}, cluster.TopicConfigRecord("small", "remote.storage.enable", "true"))
	expect(t, "after DeleteRecords", "pp|p", "!remote-unreachable", expiredHead, tiered, epochsFrom(1), cleanShutdown, logStartAt(1))
}

func TestTheFaultsOfRemoteObjects(t *testing.T) {
	p := newCheckOf(t, "p")
	p.listing.Remote = &logdir.RemoteFolder{Faults: map[int64][]logdir.ObjectFault{0: {{Path: "log", StopsFetches: true}, {Path: "epochs"}}}}
	p.checkRemoteObjects(&p.listing.Segments[0])
	requireParts(t, described(p), "error remote-incomplete log|warning remote-incomplete epochs")
	if p.singleFile = true; p.objectFaults(&p.listing.Segments[0]) != nil {
		t.Error("the check of one file reports the other objects")
	}
}
