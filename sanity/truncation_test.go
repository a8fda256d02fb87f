package sanity

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// If the next startup truncates a log, the finding counts the same intact records as the model of startup.
func TestLostRecordsAreThoseOfStartup(t *testing.T) {
	truncated := 0
	for seed := range fixture.Seeds(t, 24) {
		random := rand.New(rand.NewPCG(seed, 0))
		p := batchtest.GeneratePartition(seed, batchtest.Plain(), 3)
		files := zoo.Built(p, nil)
		layout := &p.Segments[random.IntN(3)].Layout
		stem := p.Dir() + "/" + batchtest.FileName(layout.BaseOffset, "")
		b := layout.Batches[random.IntN(len(layout.Batches))]
		files[stem+".log"][b.Position+recordbatch.HeaderSize] ^= 1
		if seed%2 == 0 {
			delete(files, stem+".index")
		}
		state := zoo.Tree{"recovery-point-offset-checkpoint": batchtest.OffsetCheckpoint()}
		if seed%4 < 2 {
			state[".kafka_cleanshutdown"] = nil
		}
		input := zoo.Exhibit{Tree: zoo.LogDir("data", files, state)}
		dir := filepath.Join(input.Write(t), "data", p.Dir())

		s := storetest.Open(t, dir)
		listing := s.Targets()[0].Partition
		prediction, err := startup.Partition(t.Context(), listing, s.StartupOptions(listing))
		if err != nil {
			t.Fatal(err)
		}
		if !prediction.Lost.Any() {
			continue
		}
		truncated++
		for _, f := range check(t, Options{}, dir).findings {
			if f.Code == finding.BatchCRCMismatch && *f.Detail.LostRecords != prediction.Lost.IntactRecords {
				t.Errorf("seed %d: %d records, but startup deletes %d", seed, *f.Detail.LostRecords, prediction.Lost.IntactRecords)
			}
		}
	}
	if truncated == 0 {
		t.Error("startup truncates no log")
	}
}

func TestATornEndIsOnlyTruncatedAfterACrash(t *testing.T) {
	for want, state := range map[string]zoo.Tree{
		"startup cuts off the unreadable end": {"recovery-point-offset-checkpoint": batchtest.OffsetCheckpoint()},
		"the broker appends after it":         {".kafka_cleanshutdown": nil},
	} {
		torn := zoo.Small(func(files zoo.Tree) {
			files[zoo.Seg8+".log"] = append(files[zoo.Seg8+".log"], zoo.KV(11).Encode()[:65]...)
		})
		input := zoo.Exhibit{Tree: zoo.LogDir("data", torn, state)}
		if got := check(t, Options{}, filepath.Join(input.Write(t), "data")).String(); !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
}
