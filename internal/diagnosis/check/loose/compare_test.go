package loose

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// scene is a drawn log, and some loose files.
type scene struct {
	*drawn.Cluster
	log   Log
	files []logdir.Entry
}

// withOldCopy draws the log, and a directory whose logs are all loose.
func withOldCopy(t *testing.T, now, then string) *scene {
	s := &scene{Cluster: drawn.New(t, now, then)}
	s.files = s.listing(1).Logs()
	return s
}

// withLooseSegments takes some segments, by their numbers, out of a drawn log.
func withLooseSegments(t *testing.T, picture string, segments ...int) *scene {
	s := withOldCopy(t, picture, picture)
	all := s.files
	s.files = nil
	for _, i := range segments {
		s.files = append(s.files, all[i])
		s.Remove(0, batchtest.FileName(all[i].ParsedName.BaseOffset, ".*"))
	}
	return s
}

func (s *scene) listing(node int) *logdir.Partition {
	return storetest.Open(s.T, s.Replica(node)).Targets()[0].Partition
}

func (s *scene) compacted() *scene {
	s.log.MayBeCompacted = true
	s.log.CleanedTo = offsets.All.Last
	return s
}

func (s *scene) need() Need {
	s.Helper()
	dir := s.listing(0)
	s.log.Copies = []*logdir.Partition{dir}
	s.log.Epochs = leaderepoch.History(dir.ValidEpochs())
	needs, err := Compare(s.Context(), s.log, s.files...)
	s.Must(err)
	return needs.Total()
}

// overwrite changes the content of the first loose file.
func (s *scene) overwrite(content string) *scene {
	s.Must(os.WriteFile(s.files[0].Path, []byte(content), 0o644))
	base := s.files[0].ParsedName.BaseOffset
	s.files[0] = *s.listing(1).SegmentFor(base).Log
	return s
}

type outcome struct {
	verdict Verdict
	doubt   Doubt
	records int64
}

func (s *scene) expect(name string, want outcome) {
	s.Helper()
	if n := s.need(); (outcome{n.Verdict(), n.Doubt, n.Records}) != want {
		s.Errorf("%s: got %+v, want %+v", name, n, want)
	}
}

var mayGo = outcome{}

func TestEachBatchIsComparedWithTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		now, then string
		want      outcome
	}{
		"the same batches":            {"ab|cd", "abcd", mayGo},
		"the log has grown":           {"ab|cd|ef", "abc", mayGo},
		"a later leader has cut them": {"ab/x", "abcd", mayGo},
		"batches without records":     {"ab", "ab__", mayGo},
		"past the end":                {"ab", "abcd", outcome{MustReturn, NoDoubt, 2}},
		"in a gap":                    {"a..d", "abcd", outcome{MustReturn, NoDoubt, 2}},
		"other records":               {"abc", "axc", outcome{Ask, Contradicts, 1}},
		"other records, and more":     {"abc", "axcd", outcome{Ask, Contradicts, 2}},
	} {
		withOldCopy(t, c.now, c.then).expect(name, c.want)
	}
}

func TestWhatIsKnownAboutTheOffsetsComesBeforeTheKeys(t *testing.T) {
	gap := offsets.Between(1, 3)
	for name, c := range map[string]struct {
		log  Log
		want outcome
	}{
		"nothing":                  {Log{}, outcome{Ask, MayHaveDeletedKeys, 1}},
		"they are lost":            {Log{Lost: gap}, outcome{MustReturn, NoDoubt, 2}},
		"another machine has them": {Log{Covered: gap}, mayGo},
		"they were deleted":        {Log{DeletedBelow: 3}, mayGo},
		"only the first was":       {Log{DeletedBelow: 2, Lost: gap}, outcome{MustReturn, NoDoubt, 1}},
	} {
		s := withLooseSegments(t, "1|23|2|4", 1)
		s.log = c.log
		s.compacted().expect(name, c.want)
	}
}

func TestABatchIsNotNeededIfEachOfItsOffsetsIsDeletedOrCovered(t *testing.T) {
	batch := offsets.Span{First: 2, Last: 5}
	for deletedBelow := range int64(8) {
		for coveredFrom := range int64(8) {
			for coveredEnd := coveredFrom; coveredEnd < 8; coveredEnd++ {
				want := true
				for offset := batch.First; offset <= batch.Last; offset++ {
					want = want && (offset < deletedBelow || coveredFrom <= offset && offset < coveredEnd)
				}
				log := Log{DeletedBelow: deletedBelow, Covered: offsets.Between(coveredFrom, coveredEnd)}
				if got := log.needsNothingIn(batch); got != want {
					t.Errorf("deleted below %d, and %v are covered: got %t", deletedBelow, log.Covered, got)
				}
			}
		}
	}
}

func TestRecordsBeforeTheFirstSegmentOnlyGoIfRetentionIsDue(t *testing.T) {
	const beginLater, beginBefore, missing = "0\n1\n0 2\n", "0\n1\n0 0\n", ""
	forever := &retention.Limits{Ms: -1, Bytes: -1}
	byTime, bySize := &retention.Limits{Ms: 1, Bytes: -1}, &retention.Limits{Ms: -1, Bytes: 1}
	asks, returns := outcome{Ask, MayBePurged, 2}, outcome{MustReturn, NoDoubt, 2}
	for name, c := range map[string]struct {
		epochs string
		limits *retention.Limits
		want   outcome
	}{
		"expired":                       {beginLater, byTime, mayGo},
		"too large":                     {beginLater, bySize, mayGo},
		"only the epochs suggest it":    {beginLater, forever, asks},
		"below the size limit":          {beginLater, &retention.Limits{Ms: -1, Bytes: 1 << 20}, asks},
		"the policy deletes nothing":    {beginLater, nil, asks},
		"the broker hasn't deleted it":  {beginBefore, byTime, returns},
		"no leader epochs":              {missing, forever, asks},
		"no leader epochs, and expired": {missing, byTime, asks},
		"an empty list of them":         {"0\n0\n", forever, asks},
	} {
		s := withLooseSegments(t, "ab|cd", 0)
		s.Remove(0, "leader-epoch-checkpoint")
		if c.epochs != missing {
			s.Must(os.WriteFile(filepath.Join(s.Replica(0), "leader-epoch-checkpoint"), []byte(c.epochs), 0o644))
		}
		s.log = Log{Start: 2, Retention: Retention{Limits: c.limits, Now: time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)}}
		s.expect(name, c.want)
		if s.log.IsFragment = true; c.want == asks {
			s.expect(name+", in the rest of an interrupted move", returns)
		}
	}
}

func TestALogThatWasCreatedAnewHasCutNothing(t *testing.T) {
	withOldCopy(t, "a/x", "abc").expect("the same log", mayGo)
	withOldCopy(t, "/x", "abc").expect("a shorter new log", outcome{Ask, Contradicts, 3})
	withOldCopy(t, "/wxyz", "abc").expect("a longer one", outcome{Ask, Contradicts, 3})
	withOldCopy(t, "/wxy|z", "abc").compacted().expect("a compacted one", outcome{Ask, Contradicts, 3})

	s := withOldCopy(t, "/wxyz", "abc")
	s.log.DeletedBelow = 3
	s.expect("the offsets were deleted", mayGo)
}

func TestAFileThatCannotBeReadOnlyGoesIfItsNameRulesOutANeed(t *testing.T) {
	const gzipped, garbage = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03 and so on", "\x00\x01\x02\x03 garbage \xff\xfe"
	unreadable := outcome{Ask, Unreadable, 0}
	withLooseSegments(t, "a|b|c", 1).overwrite(gzipped).expect("compressed", unreadable)
	withOldCopy(t, "abc", "abc").overwrite(gzipped).expect("compressed, beside its segment", unreadable)
	withLooseSegments(t, "a|b|c", 1).overwrite(garbage).expect("damaged, in a gap", unreadable)
	withOldCopy(t, "a|b|c", "a").overwrite(garbage).expect("damaged, beside its segment", mayGo)
	withLooseSegments(t, "a|b|c", 2).overwrite(garbage).expect("damaged, past the end", mayGo)

	s := withLooseSegments(t, "a|b|c", 1).overwrite(garbage)
	s.log.Lost = offsets.Between(1, 2)
	s.expect("in an unknown format, and known to be lost", unreadable)

	s = withOldCopy(t, "a|bc|d", "a|bc|d")
	for node := range 2 {
		s.Zero(node, 2)
	}
	s.log.Lost = offsets.Between(2, 3)
	s.expect("damaged like its segment", mayGo)

	s = withLooseSegments(t, "a|b|c", 0).overwrite(gzipped)
	s.log.DeletedBelow = 1
	s.expect("compressed, and deleted", mayGo)

	s = withOldCopy(t, "abc", "abc")
	s.Must(os.Remove(s.files[0].Path))
	s.expect("it can't be opened", unreadable)
}

func TestACompressedFileMayGoIfTheLogHasAnExactCopy(t *testing.T) {
	const gzipped = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03 and so on"
	withFiles := func(own, other string, looseOn int) *scene {
		s := withOldCopy(t, "abc", "abc")
		for node, content := range []string{own, other} {
			s.Must(os.WriteFile(filepath.Join(s.Replica(node), batchtest.FileName(0, ".log.gz")), []byte(content), 0o644))
		}
		s.files = s.listing(looseOn).FormerLogs()
		return s
	}
	unreadable := outcome{Ask, Unreadable, 0}
	withFiles(gzipped, gzipped, 1).expect("equal", mayGo)
	withFiles(gzipped+"a", gzipped+"b", 1).expect("only equally large", unreadable)
	withFiles(gzipped, gzipped, 0).expect("it is the log's own file", unreadable)
}

func TestASegmentWithTheSameSizeIsReadToo(t *testing.T) {
	withOldCopy(t, "ab|cd", "ab|cx").expect("the newest segment", outcome{Ask, Contradicts, 1})
	withOldCopy(t, "ab|cd", "xb|cd").expect("another first batch", outcome{Ask, Contradicts, 1})
	withOldCopy(t, "ab|cd", "ax|cd").expect("another later batch", outcome{Ask, Contradicts, 1})

	s := withOldCopy(t, "ab|cd", "ab|cd")
	s.Zero(0, 1)
	s.expect("no check has seen the damage", outcome{MustReturn, NoDoubt, 1})
	s.log.Lost = offsets.Between(1, 2)
	s.expect("the damage is known", outcome{MustReturn, NoDoubt, 1})
}

func TestTwoVersionsOfASegmentCountOnce(t *testing.T) {
	short, long := Need{Offsets: offsets.Between(0, 2), Records: 2}, Need{Offsets: offsets.Between(0, 3), Records: 3}
	next := Need{Offsets: offsets.Between(3, 4), Records: 1, Doubt: MayBePurged}
	if got := (Needs{short, long, next}).Total(); got.Records != 4 || got.Offsets.Count() != 4 || got.Doubt != MayBePurged {
		t.Errorf("got %+v", got)
	}
}
