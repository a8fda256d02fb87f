package repair

import (
	"archive/zip"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestARenamedSegmentIsRestoredBeforeAnythingIsGivenUp(t *testing.T) {
	s := kraft(t, "ab|cd|ef|g").rename(segmentFile(0, 2, ".log"), segmentFile(0, 2, ".log.gz"))
	d := s.plans("lost-records? 0/t-0").offers(byHand, fromBackup, giveUp).recommends(byHand).decision()
	repairtest.Mentions(t, d.Recommended.Instruction, "more such", false)
	d = s.rename(segmentFile(0, 4, ".log"), segmentFile(0, 4, ".log.gz")).plan().decision()
	repairtest.Equal(t, "the file", d.MisnamedLog, batchtest.FileName(2, ".log.gz"))
	repairtest.Mentions(t, d.Recommended.Instruction, "the same for 00000000000000000004.log.gz", true)

	compressed := compress(s, "gzip", s.content(segmentFile(0, 4, ".log.gz")))
	d = s.write(segmentFile(0, 4, ".log.gz"), compressed).plan().decision()
	repairtest.Mentions(t, d.Recommended.Instruction, "04.log.gz: decompress a file if it is compressed", true)
}

func TestARenamedSegmentMayHaveAnUnknownEnd(t *testing.T) {
	o := zooKeeper(t, "ab|cd").zero(0, 3).write(segmentFile(0, 9, ".log.gz"), garbage).plan()
	changed := []*rewrite.Log{o.replica(0).Log}
	repairtest.Rows[offsets.Span, bool]{
		"the end is lost":            {offsets.Span{First: 3, Last: -1}, true},
		"one earlier offset is lost": {offsets.Span{First: 1, Last: 1}, false},
	}.Check(t, func(lost offsets.Span) bool { return o.ask().MisnamedLogs(changed, offsets.Spans{lost}) != nil })
}

func compress(s *scene, format, content string) string {
	if format == "zip" {
		var out strings.Builder
		archive := zip.NewWriter(&out)
		s.Must(archive.AddFS(fstest.MapFS{"segment.log": {Data: []byte(content)}}))
		s.Must(archive.Close())
		return out.String()
	}
	return string(batchtest.Compression{}.Append(nil, batchtest.Gzip, []byte(content)))
}

func TestACompressedSegmentIsDecompressedWhateverItsName(t *testing.T) {
	for _, format := range []string{"gzip", "zip"} {
		for _, extension := range []string{".log", ".log.gz", ".log.1"} {
			for _, base := range []int64{3, 6} {
				t.Run(fmt.Sprint(format, "/", base, extension), func(t *testing.T) {
					s := kraft(t, "abc|def|ghi")
					log := segmentFile(0, base, ".log")
					s.write(log, compress(s, format, s.content(log))).rename(log, segmentFile(0, base, extension))
					o := s.plan().offers(byHand, fromBackup, giveUp).recommends(byHand)
					repairtest.Equal(t, "losses", len(o.Losses), 0)
					repairtest.Mentions(t, o.decision().Recommended.Instruction, "decompress the "+format, true)
					repairtest.Mentions(t, o.decision().Recommended.Instruction, "give it another name first", extension == ".log")
				})
			}
		}
	}
}

func TestASegmentWithTooHighANumberGetsItsNameBack(t *testing.T) {
	for _, base := range []int64{4, 8} {
		for wrong := base + 1; wrong < base+4; wrong++ {
			t.Run(fmt.Sprint(base, " as ", wrong), func(t *testing.T) {
				s := kraft(t, "abcd|efgh|ijkl").rename(segmentFile(0, base, ".log"), segmentFile(0, wrong, ".log"))
				o := s.plan().recommends(byHand)
				repairtest.Equal(t, "losses", len(o.Losses), 0)
				repairtest.Mentions(t, o.decision().Recommended.Instruction, " to "+batchtest.FileName(base, ".log"), true)
			})
		}
	}
}

func TestADamagedBaseOffsetIsNoReasonToRenameASegment(t *testing.T) {
	s := kraft(t, "abcd|efgh|ijkl").remove(segmentFile(0, 4, ".*"))
	s.Edit(0, 8, func(batch []byte) { batch[7] = 5 }) // the offset now lies in the deleted segment
	repairtest.Equal(t, "the file", s.plan().decision().MisnamedLog, "")
}

func TestFurtherFilesThatNeedALookAreCounted(t *testing.T) {
	s := kraft(t, "abc")
	o := s.write("0/t-0/saved.bin", s.Log(0)).write("0/t-0/other.bin", s.Log(0)).zero(0, 1).plan()
	repairtest.Mentions(t, o.decision().Recommended.Instruction, "kafsck has found 1 more such file", true)
}
