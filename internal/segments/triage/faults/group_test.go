package faults

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// in returns a finding about a file of the segment with a base offset.
func in(code finding.Code, base int64, kind logdir.Kind, changes ...func(*finding.Finding)) *finding.Finding {
	f := finding.At(code, filepath.Join("t-0", logdir.FileName(base, kind)))
	for _, change := range changes {
		change(&f)
	}
	return &f
}

func bytesAt(from, to int64) func(*finding.Finding) {
	return func(f *finding.Finding) { f.Position, f.EndPosition = from, to }
}

func lost(base, position, first, last int64) *finding.Finding {
	return in(finding.RecordsMissing, base, logdir.KindLog, bytesAt(position, -1), func(f *finding.Finding) { f.Offset, f.LastOffset = first, last })
}

func does(harm finding.Harm) func(*finding.Finding) {
	return func(f *finding.Finding) { f.SetEffects(finding.Effect{Harm: harm}) }
}

func TestWhichFindingsShareAFault(t *testing.T) {
	const log, index, timeIndex = logdir.KindLog, logdir.KindOffsetIndex, logdir.KindTimeIndex
	crc := func(from, to int64) *finding.Finding { return in(finding.BatchCRCMismatch, 0, log, bytesAt(from, to)) }
	known := func(f *finding.Finding) { f.Detail.Baseline = true }
	elsewhere := func(f *finding.Finding) { f.File = filepath.Join("u-0", filepath.Base(f.File)) }
	type findings = []*finding.Finding
	for name, c := range map[string]struct {
		findings findings
		faults   int
	}{
		"one index":                          {findings{in(finding.IndexSize, 0, index), in(finding.IndexZeroHole, 0, index)}, 1},
		"two indexes":                        {findings{in(finding.IndexSize, 0, index), in(finding.TimeIndexSize, 0, timeIndex)}, 2},
		"a note about an index":              {findings{in(finding.IndexSize, 0, index), in(finding.IndexSparse, 0, index)}, 2},
		"a known and a new finding":          {findings{in(finding.IndexSize, 0, index, known), in(finding.IndexZeroHole, 0, index)}, 2},
		"a torn end with its records":        {findings{lost(0, 90, 5, 9), in(finding.LogTornTail, 0, log, bytesAt(90, 99))}, 1},
		"a batch, zeros and a loss":          {findings{crc(10, 20), in(finding.LogZeroTail, 0, log, bytesAt(20, 99)), lost(0, 20, 5, 9)}, 1},
		"no intact batch at all":             {findings{lost(0, -1, 0, 9), crc(0, 20)}, 1},
		"an intact batch in between":         {findings{crc(10, 20), crc(30, 40)}, 2},
		"a batch, and later a loss":          {findings{crc(10, 20), lost(0, 90, 5, 9)}, 2},
		"two logs":                           {findings{crc(10, 20), in(finding.BatchCRCMismatch, 7, log, bytesAt(10, 20))}, 2},
		"the indexes of missing logs":        {findings{lost(0, 90, 5, 19), in(finding.FileOrphan, 5, index), in(finding.FileOrphan, 12, timeIndex)}, 1},
		"orphans without a proven loss":      {findings{in(finding.FileOrphan, 5, index), in(finding.FileOrphan, 5, timeIndex)}, 1},
		"orphans before and after a loss":    {findings{lost(5, -1, 5, 9), in(finding.FileOrphan, 0, index), in(finding.FileOrphan, 10, index)}, 3},
		"a loss in another partition":        {findings{lost(5, -1, 5, 9), in(finding.FileOrphan, 5, index, elsewhere)}, 2},
		"an index past the end":              {findings{lost(0, 90, 5, 9), in(finding.IndexBeyondLog, 0, index)}, 1},
		"an index with its own damage":       {findings{lost(0, 90, 5, 9), in(finding.IndexZeroHole, 0, index)}, 2},
		"an index at which startup fails":    {findings{lost(0, 90, 5, 9), in(finding.IndexBeyondLog, 0, index, does(finding.StartupFails))}, 2},
		"a log that can't be read, or a gap": {findings{crc(0, 20), in(finding.RecordsMissing, 0, log, func(f *finding.Finding) { f.Internal.UnreadLog = "x" })}, 2},
	} {
		if got := Group(c.findings); len(got) != c.faults || len(slices.Concat(got...)) != len(c.findings) {
			t.Errorf("%s: got %d faults, want %d", name, len(got), c.faults)
		}
	}
}

func TestTheMostHarmfulFaultComesFirst(t *testing.T) {
	offsets := func(n int64) func(*finding.Finding) {
		return func(f *finding.Finding) { f.Offset, f.LastOffset = 0, n-1 }
	}
	want := []*finding.Finding{
		lost(0, -1, 0, 99),
		lost(0, -1, 0, 1),
		in(finding.PartitionDelete, 0, logdir.KindLog, func(f *finding.Finding) { f.Detail.RecordsAtRisk = true }),
		in(finding.TxnIndexVersion, 0, logdir.KindTxnIndex, does(finding.StartupFails)),
		in(finding.CheckpointMalformed, 0, logdir.KindLog),
		in(finding.IndexSize, 0, logdir.KindOffsetIndex, does(finding.RecordsSkipped)),
		in(finding.IndexSize, 0, logdir.KindOffsetIndex, does(finding.SlowFetches), offsets(5000)),
		in(finding.SnapshotSize, 0, logdir.KindProducerSnapshot),
		in(finding.IndexSize, 0, logdir.KindOffsetIndex, offsets(9000), func(f *finding.Finding) { f.SetAllClear("none") }),
		in(finding.LogTornTail, 0, logdir.KindLog, func(f *finding.Finding) { f.Severity = finding.Warning }),
		in(finding.IndexMissing, 0, logdir.KindOffsetIndex),
		in(finding.OffsetGap, 0, logdir.KindLog, offsets(9000)),
	}
	for i, worse := range want {
		for _, milder := range want[i+1:] {
			if WorstFirst(worse, milder) >= 0 || WorstFirst(milder, worse) <= 0 {
				t.Errorf("number %d, %s, doesn't come before %s", i, worse.Code, milder.Code)
			}
		}
	}
}

func TestTheFaultThatForbidsStartupLeads(t *testing.T) {
	cuts := func(escapes bool) *finding.Finding {
		return in(finding.BatchCRCMismatch, 500, logdir.KindLog, func(f *finding.Finding) {
			f.Offset, f.LastOffset = 500, 500
			f.Detail.LostRecords = new(int64(7))
			f.Internal.EscapesRecovery = escapes
		})
	}
	loss, now, later := lost(0, -1, 0, 4), cuts(false), cuts(true)
	largeLoss := lost(0, -1, 0, 99)
	failure := in(finding.TxnIndexVersion, 900, logdir.KindTxnIndex, does(finding.StartupFails))
	otherFailure := in(finding.TxnIndexVersion, 950, logdir.KindTxnIndex, does(finding.StartupFails))
	for name, want := range map[string][]*finding.Finding{
		"a failure, and then the loss before other failures": {failure, loss, otherFailure},
		"a failure before a truncation":                      {failure, now},
		"a truncation before a larger loss":                  {now, largeLoss},
		"a loss before what only a later crash would cost":   {loss, later},
	} {
		given := slices.Clone(want)
		given[0], given[1] = given[1], given[0]
		if got := slices.Concat(Group(given)...); !slices.Equal(got, want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// Each kind of damage gets a file and a position in it.
var damages = map[string]func(path string, data []byte, position int) error{
	"deleted": func(path string, _ []byte, _ int) error { return os.Remove(path) },
	"emptied": func(path string, _ []byte, _ int) error { return os.Truncate(path, 0) },
	"cut":     func(path string, _ []byte, position int) error { return os.Truncate(path, int64(position)) },
	"zeros to the end": func(path string, data []byte, position int) error {
		clear(data[position:])
		return os.WriteFile(path, data, 0o600)
	},
	"a zeroed sector": func(path string, data []byte, position int) error {
		clear(data[position:min(position+512, len(data))])
		return os.WriteFile(path, data, 0o600)
	},
}

// Whatever findings it causes, one piece of damage in a real partition is one fault.
func TestOneDamageIsOneFault(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 135))
	combined := 0
	for name, damage := range damages {
		for range 12 {
			dir := filepath.Join(t.TempDir(), "data")
			if err := os.CopyFS(dir, os.DirFS(filepath.Join("..", "..", "..", "..", "testdata", "example"))); err != nil {
				t.Fatal(err)
			}
			partition := filepath.Join(dir, "orders-1")
			paths, _ := filepath.Glob(filepath.Join(partition, []string{"*.log", "*.log", "*.index", "*.timeindex"}[random.IntN(4)]))
			path := paths[random.IntN(len(paths))]
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			position := random.IntN(len(data))
			if err := damage(path, data, position); err != nil {
				t.Fatal(err)
			}
			problems := problemsOf(t, partition)
			if got := Group(problems); len(got) != min(1, len(problems)) {
				t.Errorf("%s, %s at %d: %s", filepath.Base(path), name, position, codesOf(got))
			}
			if len(problems) > 1 {
				combined++
			}
		}
	}
	if combined < 10 {
		t.Errorf("only %d damages had several findings", combined)
	}
}

func problemsOf(t *testing.T, partition string) (problems []*finding.Finding) {
	_, err := sanity.In(storetest.Open(t, partition)).Check(t.Context(), sanity.Options{}, func(f *finding.Finding) error {
		if f.Severity > finding.Info && f.Code != finding.RetentionDue { // that depends on the date
			problems = append(problems, f)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return problems
}

func codesOf(list []Fault) string {
	var codes []string
	for _, fault := range list {
		for _, f := range fault {
			codes = append(codes, string(f.Code))
		}
		codes = append(codes, "|")
	}
	return strings.Join(codes, " ")
}
