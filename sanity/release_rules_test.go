package sanity

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestZerosAtTheEndByRelease(t *testing.T) {
	const trusted, silent = "because of .kafka_cleanshutdown", "treats zeros as the end"
	zeros := func(n int) step { return extended("0.log", make([]byte, n)) }
	expect(t, "enough for a header", "p", trusted, zeros(18), cleanShutdown, readBy("3.9"))
	expect(t, "too few", "p", "!"+trusted, zeros(17), cleanShutdown, readBy("3.9"))
	expect(t, "enough for the shorter header of 0.10.2", "p", trusted, asV1, zeros(13), cleanShutdown, readBy("0.10.2"))
	expect(t, "too few for 0.10.2", "p", "!"+trusted, asV1, zeros(12), cleanShutdown, readBy("0.10.2"))
	expect(t, "too few for 0.11", "p", "!"+trusted, asV1, zeros(17), cleanShutdown, readBy("0.11"))
	expect(t, "after a crash", "p", "!"+trusted, zeros(18), readBy("3.9"))
	expect(t, "in a rolled segment", "p|", "!"+trusted, zeros(18), cleanShutdown, readBy("3.9"))
	expect(t, "before an orphaned index", "p|p", silent, asV1, zeros(18), lacking("1.log"), readBy("0.10.1"))
	expect(t, "after other damage", "ppp", "!"+trusted, corrupted(0), zeros(18), cleanShutdown, readBy("3.9"))
	expect(t, "beside a running broker", "p", "!"+silent+"|!truncates", asV1, zeros(18), running, readBy("0.10.1"))
}

func TestFilesThatAReleaseDoesNotRead(t *testing.T) {
	old := readBy("0.10.0")
	expect(t, "a wrong .timeindex", "p", "info timeindex-size", asV1, old, extended("0.timeindex", []byte{1}))
	expect(t, "it causes no rebuild", "pp", "error index-position", asV1, old, extended("0.timeindex", []byte{1}), withFile("0.index", []byte{0, 0, 0, 1, 0, 0, 0, 1}))
	expect(t, "a missing one", "p|p", "!timeindex-missing", asV1, old, lacking("0.timeindex"))
	expect(t, "a newer release misses it", "p|p", "timeindex-missing", asV1, readBy("0.10.1"), lacking("0.timeindex"))
	expect(t, "an unreadable one", "p", "error io-error", asV1, old, unopenable("0.timeindex", fs.ErrPermission))
	expect(t, "a leftover", "p", "!does not read", asV1, old, withFile("0.timeindex.deleted", nil))
	expect(t, "a wrong name", "p", "warning file-name", asV1, old, withFile("old.timeindex", nil))
	expect(t, "the cache of tiered storage", "p", "error file-name", readBy("3.4"), withFile("../remote-log-index-cache/x", nil))
	expect(t, "which 3.5 knows", "p", noAlarm, readBy("3.5"), withFile("../remote-log-index-cache/x", nil))
}

func TestVersionsOfSmallFiles(t *testing.T) {
	version1 := withFile("partition.metadata", []byte("version: 1\ntopic_id: "+batchtest.UUID([16]byte{1})))
	quorum := func(version string) step {
		return withFile("quorum-state", []byte(`{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA",`+
			`"appliedOffset":0,"currentVoters":[],"data_version":`+version+`}`))
	}
	expect(t, "version 0", "p", noAlarm, readBy("3.6"), quorum("0"))
	expect(t, "version 1 in 3.6", "p", "doesn't accept version 1|data_version 1", readBy("3.6"), version1, quorum("1"))
	expect(t, "version 1 in 3.8", "p", noAlarm, readBy("3.8"), version1, quorum("1"))
	expect(t, "no release is named", "p", noAlarm, version1, quorum("1"))
	expect(t, "before partition.metadata", "p", "!partition-metadata", readBy("2.7"), version1)
}

func TestWhatOldReleasesCannotLoad(t *testing.T) {
	expect(t, "v2 between messages", "ppp", "magic 0.log [0-0] ×1|magic 0.log [2-2] ×1|truncates", v1At(1), readBy("0.10.2"))
	expect(t, "zeros in a .timeindex", "pp|p", "warning timeindex-preallocated", readBy("2.2"), extended("0.timeindex", make([]byte, 12)))
	expect(t, "a magic above 2", "p", "cuts off", readBy("0.10.2"), altered(0, func(b *batchtest.Batch) { b.Magic = new(int8(3)) }))
	var everySecond []int64
	for i := range int64(finding.MostOfCode + 1) {
		everySecond = append(everySecond, 2*i+1)
	}
	expect(t, "too many places", strings.Repeat("pp", finding.MostOfCode+1), "×2", v1At(everySecond...), readBy("0.10.2"))
	expect(t, "voters, if no release is named", "", "!KRAFT_VOTERS", withFile("../bootstrap.checkpoint", kraftSnapshot()))
	expect(t, "zeros beside a running broker", "pp|p", "info index-preallocated", readBy("1.1"), extended("0.index", make([]byte, 8)), running)
	expect(t, "0.8.2 doesn't rebuild a rolled index", "pp|p", "error index-size", asV1, readBy("0.8.2"), extended("0.index", []byte{1}))
	expect(t, "0.8.0 recovers a wrong entry", "pp", "warning index-offset", asV1, readBy("0.8.0"), withFile("0.index", []byte{0, 0, 0, 0, 0, 0, 0, 34}))
}
