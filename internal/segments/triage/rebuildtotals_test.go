package triage

import (
	"io/fs"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/rebuild"
)

func totalsOf(o rebuild.Options, plans ...rebuild.Plan) *RebuildTotals {
	totals := NewRebuildTotals(&o)
	for i := range plans {
		totals.Add(&plans[i])
	}
	return totals
}

func TestTheStateOfAnOldFile(t *testing.T) {
	old := new(rebuild.Before)
	for _, c := range []struct {
		name    string
		inPlace bool
		damage  *rebuild.Damage
		file    rebuild.Index
		want    FileState
	}{
		{"identical", false, new(rebuild.Damage), rebuild.Index{Before: old, Identical: true}, FileCorrect},
		{"different", false, nil, rebuild.Index{Before: old}, FileCorrect},
		{"damaged", false, nil, rebuild.Index{Damaged: true}, FileNeeded},
		{"after a crash", false, nil, rebuild.Index{Damaged: true, LeftToRecovery: true}, FileRecovered},
		{"in place after a crash", true, nil, rebuild.Index{Damaged: true, LeftToRecovery: true}, FileNeeded},
		{"unreadable", false, nil, rebuild.Index{Unreadable: true}, FileUnreadable},
		{"absent", false, nil, rebuild.Index{}, FileOptional},
		{"absent beside damage", false, new(rebuild.Damage), rebuild.Index{}, FileUnverified},
		{"past a cut log", false, nil, rebuild.Index{Before: old, PastLog: true}, FilePastLog},
		{"beside an unfinished write", false, &rebuild.Damage{InUse: true}, rebuild.Index{Before: old}, FileCorrect},
	} {
		totals := NewRebuildTotals(&rebuild.Options{InPlace: c.inPlace})
		if got := totals.StateOf(&rebuild.Plan{Damage: c.damage}, &c.file); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}

func TestWhatAPlanSaysAboutItsLog(t *testing.T) {
	fault := &finding.Finding{Severity: finding.Error}
	warning := &finding.Finding{Severity: finding.Warning}
	zeros := &finding.Finding{Severity: finding.Warning, Detail: finding.Detail{MayHideBatches: true}}
	lost := []finding.Finding{*fault}
	type verdict struct{ isDamaged, leavesError, isRefused bool }
	for _, c := range []struct {
		name string
		plan rebuild.Plan
		want verdict
	}{
		{"intact", rebuild.Plan{}, verdict{}},
		{"indexed in part", rebuild.Plan{Damage: new(rebuild.Damage)}, verdict{true, true, false}},
		{"too new", rebuild.Plan{Damage: &rebuild.Damage{TooNew: true}}, verdict{false, true, false}},
		{"an expected end", rebuild.Plan{Damage: &rebuild.Damage{Tail: true}, DamagedBytes: warning}, verdict{}},
		{"wrong offsets", rebuild.Plan{OffsetFault: fault}, verdict{true, true, false}},
		{"damage that recovery accepts", rebuild.Plan{DamagedBytes: fault}, verdict{true, true, false}},
		{"spared", rebuild.Plan{Spared: true}, verdict{true, false, false}},
		{"cut", rebuild.Plan{Lost: lost}, verdict{true, true, false}},
		{"cut by a crash", rebuild.Plan{Lost: lost, LostEnd: true}, verdict{false, true, false}},
		{"refused", rebuild.Plan{Damage: new(rebuild.Damage), Err: rebuild.ErrDamaged}, verdict{true, true, true}},
		{"refused for another reason", rebuild.Plan{Damage: &rebuild.Damage{Tail: true}, Err: fs.ErrPermission}, verdict{false, false, true}},
		{"zeros that may hide batches", rebuild.Plan{Damage: &rebuild.Damage{Tail: true}, DamagedBytes: zeros}, verdict{true, false, false}},
		{"such zeros after a crash", rebuild.Plan{Damage: &rebuild.Damage{Tail: true}, DamagedBytes: zeros, LostEnd: true}, verdict{}},
		{"deleted by a broker", rebuild.Plan{Err: new(logdir.GoneError)}, verdict{}},
	} {
		c.plan.Log = "t-0/0.log"
		totals := totalsOf(rebuild.Options{}, c.plan)
		if got := (verdict{totals.Logs.FirstDamaged != "", totals.Outcome == outcome.Damage, totals.Segments.Refused > 0}); got != c.want {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

func TestOnlyTheErrorsThatStayFailARebuild(t *testing.T) {
	const index, timeIndex = "t-0/0.index", "t-0/0.timeindex"
	wrong := finding.Finding{File: index, Severity: finding.Error}
	slow := finding.Finding{File: index, Severity: finding.Warning}
	for _, c := range []struct {
		name     string
		findings []finding.Finding
		files    []rebuild.Index
		want     outcome.Outcome
	}{
		{"not written", []finding.Finding{wrong}, []rebuild.Index{{File: index}}, outcome.Damage},
		{"written", []finding.Finding{wrong}, []rebuild.Index{{File: index, Written: index}}, outcome.Fine},
		{"another file is written", []finding.Finding{wrong}, []rebuild.Index{{File: index}, {File: timeIndex, Written: timeIndex}}, outcome.Damage},
		{"only slow", []finding.Finding{slow}, []rebuild.Index{{File: index}}, outcome.Fine},
		{"stays missing", nil, []rebuild.Index{{File: index, Missing: &wrong}}, outcome.Damage},
		{"was missing", nil, []rebuild.Index{{File: index, Missing: &wrong, Written: index}}, outcome.Fine},
	} {
		if got := totalsOf(rebuild.Options{}, rebuild.Plan{Log: "t-0/0.log", Findings: c.findings, Files: c.files}).Outcome; got != c.want {
			t.Errorf("%s: outcome %d, want %d", c.name, got, c.want)
		}
	}
}

func TestTheTotalsOfARebuild(t *testing.T) {
	old := new(rebuild.Before)
	totals := totalsOf(rebuild.Options{OutDir: "out", Verify: true},
		rebuild.Plan{Log: "a-0/0.log", Files: []rebuild.Index{
			{File: "a-0/0.index", Damaged: true, Written: "out/a-0/0.index", Entries: 3, Verified: 2},
			{File: "a-0/0.timeindex", Before: old, Identical: true},
			{File: "a-0/0.txnindex", Before: old, Kept: true, Sparse: true, Written: "out/a-0/0.txnindex"},
		}},
		rebuild.Plan{Log: "a-0/9.log", Unread: true},
		rebuild.Plan{Log: "b-0/0.log", Err: fs.ErrExist},
	)
	wantFiles := FileTotals{
		All: 3, Correct: 2, Needed: 1, Advisable: 1, Identical: 1, SameBytes: 1, Written: 2, Unneeded: 1, ReplacedUnneeded: 1,
		OnlyCorrect: []string{"a-0/0.txnindex"}, Kept: []string{"a-0/0.txnindex"}, SparseIn: []string{"a-0"},
		Verified: 2, VerifiedEntries: 3, ConfirmedEntries: 2,
	}
	wantSegments := SegmentTotals{All: 3, Compared: 1, PassedQuickCheck: 1, Refused: 1, RefusedUncompared: 1, OutDirUsed: true}
	wantNeeded := NeededFiles{
		Paths: []string{"a-0/0.index"}, Partitions: []string{"a-0"},
	}
	diff := cmp.Diff(wantFiles, totals.Files) + cmp.Diff(wantSegments, totals.Segments) + cmp.Diff(wantNeeded, totals.Needed)
	if diff != "" || len(totals.Partitions) != 2 {
		t.Errorf("in %q: %s", totals.Partitions, diff)
	}
}

// A dry run counts the files that --in-place would write although they aren't damaged (unneeded), and those of them that replace a
// usable file (replaced). A correct old index either equals the rebuilt one (sameBytes) or doesn't (onlyCorrect).
func TestHowAnOldFileIsCounted(t *testing.T) {
	old := &rebuild.Before{Bytes: 8}
	type counts struct{ unneeded, replaced, sameBytes, onlyCorrect int }
	for _, c := range []struct {
		name string
		file rebuild.Index
		want counts
	}{
		{"the same bytes", rebuild.Index{Before: old, Identical: true, Bytes: 8}, counts{sameBytes: 1}},
		{"the same entries, but preallocated", rebuild.Index{Before: old, Identical: true}, counts{onlyCorrect: 1}},
		{"the same snapshot", rebuild.Index{Before: old, Identical: true, Snapshot: true}, counts{}},
		{"the same bytes, but unknown outcomes", rebuild.Index{Before: old, Identical: true, Bytes: 8, UnknownOutcomes: make([]rebuild.UnknownOutcome, 1)}, counts{onlyCorrect: 1}},
		{"other correct entries", rebuild.Index{Before: old, Bytes: 8}, counts{unneeded: 1, replaced: 1, onlyCorrect: 1}},
		{"damaged", rebuild.Index{Before: old, Damaged: true}, counts{}},
		{"optional", rebuild.Index{}, counts{unneeded: 1}},
		{"entries past the end of the log", rebuild.Index{Before: old, PastLog: true}, counts{unneeded: 1}},
		{"unreadable", rebuild.Index{Before: old, Unreadable: true}, counts{unneeded: 1}},
	} {
		files := totalsOf(rebuild.Options{}, rebuild.Plan{Log: "t-0/0.log", Files: []rebuild.Index{c.file}}).Files
		if got := (counts{files.Unneeded, files.ReplacedUnneeded, files.SameBytes, len(files.OnlyCorrect)}); got != c.want {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

// Each row is the result (Plan) of rebuilding one segment. The run's totals remember whether any log has lost its end in a crash, had
// that end zeroed, was only indexed up to damage (cutShort), or has a format that is too new. The test then adds an intact segment, which
// must not reset these facts.
func TestWhatTheTotalsRememberOfALog(t *testing.T) {
	zeros := &finding.Finding{Severity: finding.Warning, Detail: finding.Detail{MayHideBatches: true}}
	type facts struct{ lostEnds, zeroedEnds, cutShort, tooNew bool }
	for _, c := range []struct {
		name string
		plan rebuild.Plan
		want facts
	}{
		{"intact", rebuild.Plan{}, facts{}},
		{"a crash has cut the log", rebuild.Plan{LostEnd: true}, facts{lostEnds: true}},
		{"a crash has torn the log", rebuild.Plan{LostEnd: true, DamagedBytes: new(finding.Finding)}, facts{lostEnds: true}},
		{"a crash has zeroed the end", rebuild.Plan{LostEnd: true, DamagedBytes: zeros}, facts{lostEnds: true, zeroedEnds: true}},
		{"zeros without a crash", rebuild.Plan{DamagedBytes: zeros}, facts{}},
		{"damaged", rebuild.Plan{Damage: new(rebuild.Damage)}, facts{cutShort: true}},
		{"too new", rebuild.Plan{Damage: &rebuild.Damage{TooNew: true}}, facts{cutShort: true, tooNew: true}},
	} {
		logs := totalsOf(rebuild.Options{}, c.plan, rebuild.Plan{}).Logs
		if got := (facts{logs.LostEnds, logs.ZeroedEnds, logs.CutShort, logs.TooNew}); got != c.want {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

// totalsOf sums up a run of rebuild-index from its options and the result (Plan) of each segment. Each row asks one question about such a
// run, and ends with the right answer.
func TestWhatTheTotalsConclude(t *testing.T) {
	const remote = "t-0/00000000000000000000-CQAAAAAAAAAAAAAAAAAAAA.log"
	zeros := &finding.Finding{Code: finding.LogZeroTail, Severity: finding.Warning, Detail: finding.Detail{MayHideBatches: true}}
	badSector := rebuild.Plan{Files: []rebuild.Index{{Unreadable: true}}, Err: &fs.PathError{Err: syscall.EIO}}
	dryRun, inPlace := rebuild.Options{}, rebuild.Options{InPlace: true}
	for name, c := range map[string]struct{ got, want bool }{
		// OnlyRemote holds if all segments are from remote storage, and OnlySnapshots if no kind of index is rebuilt too.
		"OnlyRemote with a remote segment": {totalsOf(dryRun, rebuild.Plan{Log: remote}).OnlyRemote(), true},
		"OnlyRemote with a local one too":  {totalsOf(dryRun, rebuild.Plan{Log: remote}, rebuild.Plan{}).OnlyRemote(), false},
		"OnlySnapshots without Kinds":      {totalsOf(rebuild.Options{Snapshots: true}).OnlySnapshots(), true},
		"OnlySnapshots with Kinds":         {totalsOf(rebuild.Options{Snapshots: true, Kinds: []indexfile.Kind{indexfile.Offset}}).OnlySnapshots(), false},

		// After an error, a segment is "refused" and gets no new indexes, except if a dry run only fails to read the old index.
		"a bad sector refuses a dry run":       {totalsOf(dryRun).IsRefused(&badSector), false},
		"a bad sector refuses a run in place":  {totalsOf(inPlace).IsRefused(&badSector), true},
		"another error refuses a dry run":      {totalsOf(dryRun).IsRefused(&rebuild.Plan{Files: badSector.Files, Err: fs.ErrPermission}), true},
		"a log's bad sector refuses a dry run": {totalsOf(dryRun).IsRefused(&rebuild.Plan{Err: badSector.Err}), true},

		// OutDirUsed means that --out-dir already had a file, so it needs both that flag and fs.ErrExist.
		"OutDirUsed after another error": {totalsOf(rebuild.Options{OutDir: "out"}, rebuild.Plan{Err: fs.ErrPermission}).Segments.OutDirUsed, false},
		"OutDirUsed without an OutDir":   {totalsOf(inPlace, rebuild.Plan{Err: fs.ErrExist}).Segments.OutDirUsed, false},

		// Damaged bytes without a Damage show that a broker's recovery accepts them, unless --only-damaged has left the segment
		// alone (Spared). An end that a crash has cut off isn't listed as a fault of the log.
		"recovery accepts damage":           {RecoveryAcceptsDamage(&rebuild.Plan{DamagedBytes: zeros}), true},
		"recovery accepts a spared segment": {RecoveryAcceptsDamage(&rebuild.Plan{DamagedBytes: zeros, Spared: true}), false},
		"a lost end is a fault of the log":  {totalsOf(dryRun).FaultsOfLog(&rebuild.Plan{Lost: []finding.Finding{{}}, LostEnd: true}) != nil, false},

		// Verify checks written indexes against their log, but no snapshots. SparseIn lists a partition only once.
		"a written index is verified":    {totalsOf(rebuild.Options{Verify: true}).IsVerified(&rebuild.Index{Written: "x"}), true},
		"a written snapshot is verified": {totalsOf(rebuild.Options{Verify: true}).IsVerified(&rebuild.Index{Written: "x", Snapshot: true}), false},
		"two sparse files count once":    {len(totalsOf(dryRun, rebuild.Plan{Files: []rebuild.Index{{Sparse: true}, {Sparse: true}}}).Files.SparseIn) == 1, true},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %t", name, c.got)
		}
	}
}

// After a crash, zeros at the end of a log may have replaced batches, which makes the outcome of a rebuild Incomplete. OnlyDoubtsEnds
// says that nothing worse has happened, so that the next step doesn't treat the run as failed.
func TestWhenARunOnlyDoubtsTheEnds(t *testing.T) {
	zeroed := LogTotals{ZeroedEnds: true}
	for _, c := range []struct {
		totals RebuildTotals
		want   bool
	}{
		{RebuildTotals{Logs: zeroed, Outcome: outcome.Incomplete}, true},               // only the zeros
		{RebuildTotals{Logs: zeroed, Outcome: outcome.Damage}, false},                  // damage too
		{RebuildTotals{Logs: zeroed, Outcome: outcome.Incomplete, Failures: 1}, false}, // a failure too
		{RebuildTotals{Outcome: outcome.Incomplete}, false},                            // incomplete for another reason
	} {
		if got := c.totals.OnlyDoubtsEnds(); got != c.want {
			t.Errorf("%+v: got %t", c.totals, got)
		}
	}
}
