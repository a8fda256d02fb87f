package sanity

import (
	"context"
	"io/fs"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// However often zeros cut into a batch, each finding describes one case, and
// the last counts the others.
func TestManyZeroHolesInBatchesAreTold(t *testing.T) {
	log := batchtest.ClaimLogs["between zeros"](60_000, 500)
	findings, _ := newMemory(t, "zeros-0", map[string][]byte{logFile: log}).check(Options{}, nil)
	holes, folded := 0, int64(0)
	for _, f := range findings {
		if f.Code != finding.LogZeroHole {
			continue
		}
		holes++
		folded += f.Count()
		if len(f.Message) > 100 {
			t.Fatalf("a message of %d bytes: %.300s", len(f.Message), f.Message)
		}
	}
	if holes != finding.MostOfCode || folded < 300 {
		t.Errorf("%d findings of %d holes", holes, folded)
	}
}

// A finding that stands for many batches has the message of the first.
func TestManyRepeatedBatchesAreTold(t *testing.T) {
	const batches = 5 * finding.MostOfCode
	var log []byte
	for offset := range int64(batches) {
		batch := batchtest.NewBatch(offset, 1, batchtest.KV("k", "v")).Encode()
		log = append(log, batch...)
		log = append(log, batch...)
	}
	findings, _ := newMemory(t, "twice-0", map[string][]byte{logFile: log}).check(Options{}, nil)
	folded := int64(0)
	for _, f := range findings {
		if f.Code != finding.OffsetNotIncreasing {
			continue
		}
		folded += f.Count()
		if strings.Count(f.Message, "twice") != 1 {
			t.Fatalf("a message of %d bytes: %.300s", len(f.Message), f.Message)
		}
	}
	if folded != batches {
		t.Errorf("%d of %d repeated batches", folded, batches)
	}
}

func TestWhatCountsAsUnreadable(t *testing.T) {
	for err, want := range map[error]int{context.Canceled: 0, context.DeadlineExceeded: 0, new(logdir.GoneError): 0, fs.ErrPermission: 1, fs.ErrNotExist: 1} {
		if got := len(unlisted("small-0", err).report.findings); got != want {
			t.Errorf("%T: %d findings, want %d", err, got, want)
		}
	}
	for live, err := range map[bool]error{false: fs.ErrNotExist, true: new(logdir.GoneError)} {
		var r report
		if r.issue(logdir.Issue{Kind: logdir.Vanished, Err: err}); r.hasProblems() == live {
			t.Errorf("a file vanished, and running is %v: %d findings", live, len(r.findings))
		}
	}
}

func TestTwoReadersReportDamageOnce(t *testing.T) {
	for want, s := range map[string]*scene{
		"batch-crc-mismatch": newScene(t, "pp", corrupted(1), extended("0.index", []byte{1}), quickly),
		"io-error":           newScene(t, "pp", unopenable("0.log", fs.ErrPermission), naming("0.log", "0.index")),
	} {
		if got := s.check(); strings.Count(got, want) != 1 {
			t.Errorf("want one %s in\n%s", want, got)
		}
	}
}

func TestAMalformedTextFileNamesItsLine(t *testing.T) {
	for _, c := range []struct {
		file string
		line int
	}{{"leader-epoch-checkpoint", 1}, {"1.snapshot", 0}} {
		_, p := openPartition(t, "p", withFile(c.file, []byte("x\n")))
		if r := check(t, Options{}, p.Path); r.loud()[0].Detail.Line != c.line {
			t.Error(r)
		}
	}
}
