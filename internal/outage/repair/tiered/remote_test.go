package tiered

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// upload returns a stored segment with the offsets from first up to end, all in one epoch.
func upload(first, end int64, epoch int32) remotelog.Segment {
	return remotelog.Segment{Offsets: offsets.Between(first, end)[0], Epochs: []statefile.EpochEntry{{Epoch: epoch, StartOffset: first}}}
}

func listing(segments ...remotelog.Segment) remotelog.Catalog {
	return remotelog.Catalog{Segments: segments, Complete: verdict.Onward(0)}
}

func remoteOf(v verdict.Verdict, catalog remotelog.Catalog) Remote {
	return New(&survey.Partition{Verdict: &v}, catalog)
}

func textOf(history leaderepoch.History) string {
	var entries []string
	for _, e := range history {
		entries = append(entries, fmt.Sprint(e.Epoch, "@", e.StartOffset))
	}
	return strings.Join(entries, " ")
}

func TestOlderEpochsMustReachTheLocalLog(t *testing.T) {
	local := leaderepoch.History{{Epoch: 3, StartOffset: 10}}
	expired := upload(0, 10, 1)
	expired.Deleted = true
	repairtest.Rows[Remote, string]{
		"a copy reaches it":          {remoteOf(verdict.Verdict{Copies: repairtest.Holding(0, 10)}, listing()), "1@0 3@10"},
		"epoch 2 may be in between":  {remoteOf(verdict.Verdict{Copies: repairtest.Holding(0, 9), End: 20}, remotelog.Catalog{}), "3@10"},
		"that offset is lost":        {remoteOf(verdict.Verdict{Copies: repairtest.Holding(0, 9), End: 20, Lost: offsets.Between(9, 10)}, remotelog.Catalog{}), "1@0 3@10"},
		"the uploads reach it":       {remoteOf(verdict.Verdict{}, listing(upload(0, 5, 1), upload(5, 10, 2))), "1@0 2@5 3@10"},
		"an offset was not uploaded": {remoteOf(verdict.Verdict{}, listing(upload(0, 4, 1), upload(5, 10, 2))), "1@0 2@5 3@10"},
		"an upload may be unlisted":  {remoteOf(verdict.Verdict{End: 20}, remotelog.Catalog{Segments: []remotelog.Segment{upload(0, 4, 1), upload(5, 10, 2)}}), "2@5 3@10"},
		"the upload has expired":     {remoteOf(verdict.Verdict{}, listing(expired)), "3@10"},
	}.Check(t, func(r Remote) string { return textOf(r.Extend(local)) })

	repairtest.Equal(t, "no local epoch", len(remoteOf(verdict.Verdict{Copies: repairtest.Holding(0, 9)}, listing()).Extend(nil)), 0)
	repairtest.Equal(t, "the start is known", remoteOf(verdict.Verdict{LogStart: 5}, listing()).Extend(leaderepoch.History{{}})[0].StartOffset, 0)
}

func TestUploadsShowWhereEpochsBeginInLostOffsets(t *testing.T) {
	fromBatches := leaderepoch.History{{Epoch: 1, StartOffset: 0}, {Epoch: 4, StartOffset: 20}}
	lost := verdict.Verdict{Lost: offsets.Between(10, 20)}
	repairtest.Rows[Remote, string]{
		"the next epoch begins earlier":      {remoteOf(lost, listing(upload(10, 15, 1), upload(15, 20, 4))), "1@0 4@15"},
		"a whole epoch is lost":              {remoteOf(lost, listing(upload(10, 15, 2), upload(15, 20, 4))), "1@0 2@10 4@15"},
		"an unclean election has undone it":  {remoteOf(lost, listing(upload(15, 20, 5))), "1@0 4@20"},
		"the local batches have the offsets": {remoteOf(verdict.Verdict{}, listing(upload(15, 20, 4))), "1@0 4@20"},
	}.Check(t, func(r Remote) string { return textOf(r.Extend(fromBatches)) })
}

func TestWhatIsAtStakeInRemoteStorage(t *testing.T) {
	// local returns a log with the offsets 10 to 19 in epoch 1, and those that it has lost.
	local := func(lost offsets.Spans) verdict.Verdict {
		copies := repairtest.Holding(10, 20)
		copies[0].Segments[0].Size = 1
		return verdict.Verdict{Copies: copies, Epochs: copies[0].Epochs, End: 20, Lost: lost}
	}
	hole := offsets.Between(12, 14)
	active := local(hole)
	active.Copies[0].Segments[0].Damaged = true
	afterRetention := local(hole)
	afterRetention.LogStart = 10
	type stake struct{ begin, hidden, orphans int64 }
	repairtest.Rows[Remote, stake]{
		"nothing was uploaded":            {remoteOf(local(hole), listing()), stake{}},
		"the beginning is only remote":    {remoteOf(local(offsets.Between(0, 10)), listing(upload(0, 10, 0))), stake{begin: 10}},
		"the hole was uploaded":           {remoteOf(local(hole), listing(upload(0, 20, 1))), stake{begin: 10, hidden: 2}},
		"the uploads are unknown":         {remoteOf(local(hole), remotelog.Catalog{}), stake{10, 2, 10}},
		"the active segment has the hole": {remoteOf(active, remotelog.Catalog{}), stake{begin: 10, orphans: 10}},
		"the log start has advanced":      {remoteOf(afterRetention, remotelog.Catalog{}), stake{hidden: 2}},
		"the local log is an old copy":    {remoteOf(local(nil), listing(upload(0, 25, 1))), stake{begin: 10, orphans: 5}},
		"only the uploads are left":       {remoteOf(verdict.Verdict{}, listing(upload(0, 25, 1))), stake{begin: 25}},
		"nothing at all is left":          {remoteOf(verdict.Verdict{}, remotelog.Catalog{}), stake{orphans: math.MaxInt64}},
	}.Check(t, func(r Remote) stake { return stake{r.Begin, r.Hidden.Count(), r.Orphans.Count()} })
}
