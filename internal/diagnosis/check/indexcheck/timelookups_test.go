package indexcheck

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichLookupsByTimeGoWrong(t *testing.T) {
	intact := validLog(4)
	rightIndex := pairs{{19, 100}, {29, 200}, {39, 300}}
	rightTimes := pairs{{4000, 39}}
	tooLate := pairs{{2000, 29}, {4000, 39}} // the record with the time 2000 has an offset up to 19
	for _, c := range []struct {
		name     string
		log      fakeLog
		index    pairs
		times    pairs
		end      End
		logStart int64
		want     []timeSearch
	}{
		{
			name: "the .timeindex leads past the record of one time",
			log:  intact, index: rightIndex, times: tooLate,
			want: []timeSearch{{latest: 2000, offset: 29, position: 200}},
		},
		{
			name: "it only leads past earlier times",
			log:  intact, index: rightIndex, times: pairs{{2001, 29}, {4000, 39}},
		},
		{
			name: "the passed record is at the log start offset",
			log:  intact, index: rightIndex, times: tooLate, logStart: 19,
			want: []timeSearch{{latest: 2000, offset: 29, position: 200}},
		},
		{
			name: "the passed record is deleted",
			log:  intact, index: rightIndex, times: tooLate, logStart: 20,
		},
		{
			name: "the .index leads just past the offset",
			log:  intact, index: pairs{{19, 200}}, times: pairs{{2000, 19}, {4000, 39}},
			want: []timeSearch{{latest: 2000, offset: 19, position: 200, indexMisleads: true}},
		},
		{
			name: "the .index leads into a batch",
			log:  intact, index: pairs{{39, 350}}, times: rightTimes,
			want: []timeSearch{{latest: 4000, offset: 39, position: 350, indexMisleads: true}},
		},
		{
			name: "all lookups begin there if only the last record is left",
			log:  intact, index: pairs{{39, 350}}, times: rightTimes, logStart: 39,
			want: []timeSearch{
				{latest: 3999, offset: 39, position: 350, indexMisleads: true},
				{latest: 4000, offset: 39, position: 350, indexMisleads: true},
			},
		},
		{
			name: "all records are deleted",
			log:  intact, index: pairs{{39, 350}}, times: rightTimes, logStart: 40,
		},
		{
			name: "times after the last entry skip a rolled segment",
			log:  intact, index: pairs{{19, 300}}, times: pairs{{2000, 19}},
			want: []timeSearch{{latest: 2000, offset: 19, position: 300, indexMisleads: true}},
		},
		{
			name: "they reach an active segment",
			log:  intact, index: pairs{{19, 300}}, times: pairs{{2000, 19}}, end: active,
			want: []timeSearch{{latest: 3000, offset: 19, position: 300, indexMisleads: true}},
		},
		{
			name: "all times skip a segment whose .timeindex ends in zeros",
			log:  intact, index: pairs{{9, 150}}, times: pairs{{1000, 9}, {}},
		},
		{
			name: "a running broker ignores a stale entry of the .index",
			log:  intact, index: pairs{{19, 100}, {29, 250}, {}}, times: rightTimes, end: active,
		},
		{
			name: "and one of the .timeindex",
			log:  intact, index: rightIndex, times: pairs{{1000, 9}, {1500, 39}, {}}, end: active,
		},
		{
			name: "an entry that points into damage may be right",
			log:  fakeLog{valid, damaged, valid, valid}, index: pairs{{19, 100}}, times: rightTimes,
		},
		{
			name: "position 0 passes nothing, even if the log begins with damage",
			log:  fakeLog{damaged, valid, valid, valid}, index: pairs{{39, 0}}, times: rightTimes,
		},
	} {
		s := c.log.loadWith(t, c.index, c.times, c.end)
		s.LogStart = c.logStart
		if got := slices.Collect(s.wrongTimeSearches(t.Context())); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestAHarmlessTimeEntryIsNotBlamedForAWrongPosition(t *testing.T) {
	s := validLog(4).loadWith(t, pairs{{0, 150}}, pairs{{2500, 9}, {4000, 39}}, rolled)
	if got := harmsOf(s.Effects(t.Context(), indexfile.Offset)); !slices.Contains(got, finding.WrongTimeLookups) {
		t.Errorf("the .index has the harms %v", got)
	}
	if got := s.Effects(t.Context(), indexfile.Time); got != nil {
		t.Errorf("the .timeindex has the effects %v", got)
	}
}

func TestTimesBeforeTheFirstRecordAreLeftToEarlierSegments(t *testing.T) {
	batch := batchtest.NewBatch(0, 1000, batchtest.Record{}).Encode()
	message := batchtest.Message{Magic: 1, Timestamp: 1000}.Append(nil)
	for _, c := range []struct {
		name    string
		log     []byte
		isFirst bool
		want    int64 // the earliest time that is searched in the segment
	}{
		{"a later segment", batch, false, 1000},
		{"the first segment", batch, true, 0},
		{"an old header doesn't show the first time", message, false, 0},
	} {
		s := &Loaded{IsFirst: c.isFirst, Log: bytes.NewReader(c.log), End: End{Size: int64(len(c.log))}}
		if got := s.timesReachingSegment(offsetsOf(t, nil), timesOf(t, nil)).First; got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestHarmOfTheLastSlotOfATimeIndex(t *testing.T) {
	const noTime = -1
	tooOld := []finding.Harm{finding.EarlyRetention, finding.WrongTimeLookups}
	tooNew := []finding.Harm{finding.LateRetention, finding.WrongTimeLookups}
	for _, c := range []struct {
		name       string
		timestamps []int64 // of the batches
		entries    pairs
		use        Use
		want       []finding.Harm
	}{
		{"cut", []int64{1000, 2000}, pairs{{1000, 9}}, Trusted, tooOld},
		{"a running broker has the largest time in memory", []int64{1000, 2000}, pairs{{1000, 9}}, Active, nil},
		{"zeros", []int64{1000}, pairs{{1000, 9}, {}}, Trusted, tooOld},
		{"zeros hide no record without a time from lookups", []int64{noTime}, pairs{{}}, Trusted, []finding.Harm{finding.EarlyRetention}},
		{"a time that no record has", []int64{noTime}, pairs{{5000, 9}}, Trusted, tooNew},
		{"empty, although a record has the time 0", []int64{0}, nil, Trusted, tooOld},
		{"empty, like its log", nil, nil, Trusted, nil},
	} {
		x := timesOf(t, c.entries.times())
		end := feed(x, 2, c.timestamps)
		end.Newest = true
		x.End(end)
		s := &Loaded{IsFirst: true, End: *end, Use: c.use, Offsets: offsetsOf(t, nil), Times: x}
		if got := harmsOf(s.Effects(t.Context(), indexfile.Time)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
