package triage

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestTheNextStepAfterACheck(t *testing.T) {
	c := drawn.New(t, "a|b")
	loose := filepath.Join(t.TempDir(), "t-0")
	c.Must(os.CopyFS(loose, os.DirFS(c.Replica(0))))
	at := func(dir, suffix string, code finding.Code, severity finding.Severity) *finding.Finding {
		f := finding.At(code, filepath.Join(dir, batchtest.FileName(0, suffix)))
		f.Severity = severity
		f.Position = 0
		return &f
	}
	replica := c.Replica(0)
	index := at(replica, ".index", finding.IndexNotIncreasing, finding.Error)
	log := at(replica, ".log", finding.BatchCRCMismatch, finding.Error)
	warning := at(replica, ".log", finding.LogTornTail, finding.Warning)
	known := *log
	known.Detail.Baseline = true
	type findings = []*finding.Finding
	for name, row := range map[string]struct {
		findings findings
		want     string // the beginning of the command
	}{
		"a note":                       {findings{at(replica, ".log", finding.OffsetGap, finding.Info)}, ""},
		"damage that a baseline has":   {findings{&known}, ""},
		"a sparse index":               {findings{at(replica, ".index", finding.IndexSparse, finding.Info)}, "kafsck rebuild-index --in-place"},
		"a warning":                    {findings{warning}, "kafsck status"},
		"a damaged index":              {findings{warning, index}, "kafsck rebuild-index --only-damaged"},
		"a log comes before its index": {findings{index, log}, "kafsck repair"},
		"a log outside of a log dir":   {findings{at(loose, ".log", finding.BatchCRCMismatch, finding.Error)}, "kafsck salvage"},
		"an unknown format":            {findings{at(replica, ".log", finding.Unsupported, finding.Error)}, "kafsck explain unsupported"},
		"a preallocated copy":          {findings{at(loose, ".log", finding.LogZeroTail, finding.Warning)}, "kafsck status"},
		"a deleted partition":          {findings{new(finding.At(finding.PartitionDelete, replica))}, "kafsck salvage"},
		"an unread archive":            {findings{new(finding.At(finding.FileUnread, loose+".tgz"))}, "kafsck sanity-check"},
		"a broker's orphan":            {findings{at(replica, ".index", finding.FileOrphan, finding.Warning)}, "kafsck explain file-orphan"},
		"a copy without a remedy":      {findings{at(loose, ".snapshot", finding.SnapshotSize, finding.Error)}, "kafsck explain snapshot-size"},
		"a mistyped path":              {findings{at(replica, ".lgo", finding.IOError, finding.Error)}, ""},
		"an empty directory":           {findings{new(finding.At(finding.DirEmpty, t.TempDir()))}, "df -h"},
		"a snapshot would spoil the new .txnindex": {findings{
			at(replica, ".txnindex", finding.TxnIndexMismatch, finding.Error), at(replica, ".snapshot", finding.SnapshotMismatch, finding.Warning),
		}, "kafsck rebuild-index --kinds snapshot"},
	} {
		got := Next(c.Open(), row.findings).Line()
		if !strings.HasPrefix(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%s: got %q", name, got)
		}
	}
	unreadable := Next(c.Open(), findings{at(replica, ".log", finding.IOError, finding.Error)})
	if !strings.HasPrefix(unreadable.Instruction, "fix the cause of the read error") {
		t.Errorf("an unreadable file: got %q", unreadable.Instruction)
	}
}

// Every fault in every place has a step, whatever the conditions of the rules say.
func TestTheTableCoversAllFaultsAndPlaces(t *testing.T) {
	for kind := faultKind(1); kind&anyFault != 0; kind <<= 1 {
		for at := place(1); at&anywhere != 0; at <<= 1 {
			isFallback := func(r rule) bool {
				isUnconditional := reflect.ValueOf(r.when).Pointer() == reflect.ValueOf(always).Pointer()
				return r.kinds&kind != 0 && r.places&at != 0 && isUnconditional
			}
			if !slices.ContainsFunc(nextSteps, isFallback) {
				t.Errorf("no rule always applies to the kind %b in the place %b", kind, at)
			}
		}
	}
}

// Git's conversion of line endings damages all files of a folder. So whichever other error comes with log-text-converted, the advice is
// to stop the conversion ("* -text" in .gitattributes), and has no command. Only its last alternative is a repair: salvage --heal for a
// copy, and kafsck repair for a broker's partition.
func TestConvertedLineEndingsAlwaysLeadToGit(t *testing.T) {
	c := drawn.New(t, "a|b")
	copied := filepath.Join(t.TempDir(), "t-0")
	c.Must(os.CopyFS(copied, os.DirFS(c.Replica(0))))
	for dir, lastResort := range map[string]string{copied: "--heal", c.Replica(0): "kafsck repair"} {
		s, err := store.Open(t.Context(), []string{dir}, store.Options{})
		c.Must(err)
		converted := finding.At(finding.LogTextConverted, filepath.Join(dir, batchtest.FileName(0, ".log")))
		for code, suffix := range map[finding.Code]string{
			finding.LogTextConverted: ".log", finding.LogTornTail: ".log", finding.RecordsMissing: ".log", finding.BatchCRCMismatch: ".log",
			finding.IndexNotIncreasing: ".index", finding.SnapshotSize: ".snapshot",
		} {
			other := finding.At(code, filepath.Join(dir, batchtest.FileName(2, suffix)))
			other.Severity = finding.Error
			step := Next(s, []*finding.Finding{&other, &converted})
			if !strings.Contains(step.Instruction, `"* -text"`) || step.Line() != "" || !strings.Contains(step.More[len(step.More)-1].Line(), lastResort) {
				t.Errorf("%s in %s: %+v", code, dir, step)
			}
		}
		c.Must(s.Close())
	}
}

func TestAdviceForACopySpeaksOfNoBroker(t *testing.T) {
	c := drawn.New(t, "a|b")
	copied := filepath.Join(t.TempDir(), "t-0")
	c.Must(os.CopyFS(copied, os.DirFS(c.Replica(0))))
	for _, row := range []struct {
		suffix string
		code   finding.Code
		want   string // in the instruction
	}{
		{".log", finding.LogTornTail, "capture the file again"},
		{".log", finding.BatchCRCMismatch, "capture these files again"},
		{".index", finding.IndexNotIncreasing, "rebuild the damaged indexes"},
	} {
		for _, dir := range []string{copied, c.Replica(0)} {
			s, err := store.Open(t.Context(), []string{dir}, store.Options{})
			c.Must(err)
			f := finding.At(row.code, filepath.Join(dir, batchtest.FileName(0, row.suffix)))
			f.Position = 1
			step := Next(s, []*finding.Finding{&f})
			c.Must(s.Close())
			aboutBroker := step.StopBrokerFirst || strings.Contains(step.Instruction, "start a broker")
			if dir == copied && (aboutBroker || !strings.Contains(step.Instruction, row.want)) || dir != copied && !aboutBroker {
				t.Errorf("%s in %s: %+v", row.code, dir, step)
			}
		}
	}
}
