package triage_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// report is a finding that no check has made, so that a row can have exactly those that its rule is about.
type report struct {
	code     finding.Code
	severity finding.Severity
	file     string
	position int64
	detail   finding.Detail
}

func fault(code finding.Code, file string) report {
	return report{code: code, severity: finding.Error, file: file, position: -1}
}
func warning(code finding.Code, file string) report {
	return report{code: code, severity: finding.Warning, file: file, position: -1}
}
func note(code finding.Code, file string) report {
	return report{code: code, severity: finding.Info, file: file, position: -1}
}

func (r report) with(detail finding.Detail) report {
	r.detail = detail
	return r
}

func (r report) atByte(position int64) report {
	r.position = position
	return r
}

type reports = []report

func findingsOf(c *Cluster, reported reports) (all []*finding.Finding) {
	for _, r := range reported {
		f := at(c, r.code, r.severity, r.file)
		f.Position, f.Detail = r.position, r.detail
		all = append(all, f)
	}
	return all
}

// reportedRows are about a broker that has crashed. Its t-0 has the logs 0.log and 2.log, with two batches each.
type reportedRows []struct {
	name     string
	changes  With
	findings reports
	want     string
}

func (rows reportedRows) check(t *testing.T, ask func(*Cluster, advice.Step) string) {
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			c := Changed(t, "ab|cd", row.changes)
			if got := ask(c, triage.Next(c.Open(), findingsOf(c, row.findings))); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

// journal makes the log dir that of Graylog.
var journal = With{Copied, Write(".lock", ""), RecoveryPoint(None), Rename("t-0", "messagejournal-0")}

// For a partition outside any log dir (a copy), kafsck only suggests a command that can fix the fault, and otherwise kafsck explain. The
// result is that command. The log is "ab|cd", and the findings are made by hand.
func TestTheStepForFindingsOfACopy(t *testing.T) {
	metadata := With{Rename("t-0", MetadataDir), Copied, Given(MetadataDir)}
	nameless := With{Rename("t-0", "../saved"), Given("../saved")}
	reportedRows{
		// A salvaged metadata log would lack records, so it must be restored on its broker.
		{"a node refuses a metadata record", metadata, reports{fault(finding.MetadataReference, MetadataLog)}, "status LOGDIR"},
		{"a node can't decode a metadata record", metadata, reports{fault(finding.RecordUndecodable, MetadataLog)}, "status LOGDIR"},
		{"salvage can drop such a record from a topic", With{copied}, reports{fault(finding.RecordUndecodable, "0.log").atByte(batchSize)}, "salvage 0/t-0 --decode --out-dir OUT"},
		{"the metadata has a gap", metadata, reports{fault(finding.MetadataGap, MetadataLog)}, "status LOGDIR"},

		// Missing records can only be merged from another replica of a topic's partition.
		{"salvage can't merge metadata logs", metadata, reports{fault(finding.RecordsMissing, MetadataLog)}, "explain records-missing"},
		{"salvage can't merge a folder without a partition's name", nameless, reports{fault(finding.RecordsMissing, "../saved/0.log")}, "explain records-missing"},
		{"one log lacks records, and another one is torn", With{copied}, reports{fault(finding.RecordsMissing, "0.log"), warning(finding.LogTornTail, "2.log")}, "salvage 0/t-0 --from OTHER-DIR --out-dir OUT"},
		{"the only log waits for a swap", With{Remove("0.*"), Suffix(".swap", "2.log"), copied}, reports{fault(finding.RecordsMissing, "0.log")}, "salvage 0/t-0 --from OTHER-DIR --out-dir OUT"},
		{"the copy has no log, but the error is in a snapshot", With{Remove("t-0/*.log"), copied}, reports{fault(finding.SnapshotSize, "2.snapshot")}, "explain snapshot-size"},

		// Only in a partition can status say whether a broker may load a log that ends in zeros.
		{"zeros in a partition", With{copied}, reports{warning(finding.LogZeroTail, "2.log")}, "status 0/t-0"},
		{"zeros in a folder without a partition's name", nameless, reports{warning(finding.LogZeroTail, "../saved/2.log")}, "explain log-zero-tail"},

		// A file is only moved away if it is named like a segment without an offset, and has no batches.
		{"an empty log has no offset in its name", With{Write("t-0/x.log", ""), copied}, reports{fault(finding.FileName, "t-0/x.log")}, "mkdir -p OUT && mkdir OUT/t-0 && mv 0/t-0/x.log OUT/t-0"},
		{"the misnamed log has batches", With{Copy("0.log", "t-0/x.log"), copied}, reports{fault(finding.FileName, "t-0/x.log")}, "explain file-name"},
		{"the misnamed log is read-only", With{Write("t-0/x.log", ""), copied, readOnly}, reports{fault(finding.FileName, "t-0/x.log")}, "explain file-name"},
		{"the misnamed file is no part of a segment", With{Write("t-0/x.txt", ""), copied}, reports{fault(finding.FileName, "t-0/x.txt")}, "explain file-name"},
		{"the name has an offset", With{copied}, reports{fault(finding.FileName, "0.index")}, "explain file-name"},
		{"the fault isn't in the name", With{Write("t-0/x.log", ""), copied}, reports{fault(finding.OwnerMismatch, "t-0/x.log")}, "explain owner-mismatch"},

		// An unread file is to be checked by itself.
		{"a file wasn't read", With{copied}, reports{warning(finding.FileUnread, "0.log")}, "sanity-check 0/t-0/0.log"},
	}.check(t, gist)
}

// For a damaged copy of "ab|cd", the suggested salvage gets the partition, or the file alone if it isn't named like a segment. It needs
// another replica (--from) if all logs are empty, and --heal if the only log has no intact batch. The result is that command.
func TestWhatSalvageGetsOfACopy(t *testing.T) {
	damaged := func(file string) reports { return reports{fault(finding.BatchCRCMismatch, file).atByte(batchSize)} }
	lost := reports{fault(finding.RecordsMissing, "0.log").atByte(0)}
	reportedRows{
		{"a segment stands for its partition", With{copied}, damaged("0.log"), "salvage 0/t-0 --out-dir OUT"},
		{"a log without a segment's name stands alone", With{Rename("0.log", "t-0/x.log"), copied}, damaged("t-0/x.log"), "salvage 0/t-0/x.log --out-dir OUT"},
		{"a log with another extension is carved", With{Rename("0.log", "0.bin"), copied}, damaged("0.bin"), "salvage --carve 0/t-0/0.bin --out-dir OUT"},
		{"a backup in a log dir is a copy too", With{Copy("t-0", "t-0.bak")}, damaged("t-0.bak/0.log"), "salvage 0/t-0.bak --out-dir OUT"},
		{"empty logs have nothing to save", With{Empty("t-0/*.log"), copied}, lost, "salvage 0/t-0 --from OTHER-DIR --out-dir OUT"},
		{"one log is empty, and the other has batches", With{Empty("0.log"), copied}, lost, "salvage 0/t-0 --out-dir OUT"},
		{"a pending swap has batches", With{Copy("2.log", "2.log.swap"), Empty("t-0/*.log"), copied}, lost, "salvage 0/t-0 --out-dir OUT"},
		{"one of two logs has only zeros", With{copied}, reports{fault(finding.LogZeroTail, "0.log").atByte(0)}, "salvage 0/t-0 --out-dir OUT"},
		{"the only log has only zeros", With{Remove("2.*"), copied}, reports{fault(finding.LogZeroTail, "0.log").atByte(0)}, "salvage 0/t-0 --heal --out-dir OUT"},
	}.check(t, gist)
}

// Most steps need a partition. Outside one, only damaged bytes in a log are salvaged, and any other finding leads to kafsck explain. The
// result is the suggested command.
func TestTheStepForAFileOutsideAnyPartition(t *testing.T) {
	const log, index = "../loose/a.log", "../loose/b.index"
	files := With{loose("a.log"), Write(index, "")}
	reportedRows{
		{"a damaged batch", files, reports{fault(finding.BatchCRCMismatch, log).atByte(batchSize)}, "salvage loose/a.log --out-dir OUT"},
		{"the finding has no position", files, reports{fault(finding.BatchCRCMismatch, log)}, "explain batch-crc-mismatch"},
		{"the log is empty", With{files, Empty(log)}, reports{fault(finding.BatchCRCMismatch, log).atByte(0)}, "explain batch-crc-mismatch"},
		{"missing records", files, reports{fault(finding.RecordsMissing, log)}, "explain records-missing"},
		{"a warning about zeros", files, reports{warning(finding.LogZeroTail, log)}, "explain log-zero-tail"},
		{"an index entry may show a moved batch", files, reports{fault(finding.IndexOffsetMismatch, index).with(finding.Detail{BatchPosition: new(int64(0))})}, "explain index-offset-mismatch"},
	}.check(t, gist)
}

// If the only fault of a .log outside any partition is at its end, the advice says so, because the batches before it are intact. The
// result is that phrase, or "".
func TestWhenOnlyTheEndOfALooseLogIsDamaged(t *testing.T) {
	const log = "../loose/a.log"
	zeros, batch := fault(finding.LogZeroTail, log).atByte(batchSize), fault(finding.BatchCRCMismatch, log).atByte(batchSize)
	reportedRows{
		{"zeros follow the batches", With{loose("a.log")}, reports{zeros}, "at the end of the log"},
		{"a batch is damaged", With{loose("a.log")}, reports{batch}, ""},
		{"there is a further fault", With{loose("a.log")}, reports{zeros, zeros.atByte(2 * batchSize)}, ""},
	}.check(t, func(_ *Cluster, step advice.Step) string { return Phrases(step.Why, "at the end of the log") })
}

// Missing records are blamed on an interrupted copy if the same copied log has a torn end that is an error. The last finding of a row
// is the worst, and the result is whether it is blamed on that.
func TestWhenALossComesFromATornCopy(t *testing.T) {
	torn, lost := fault(finding.LogTornTail, "2.log"), fault(finding.RecordsMissing, "2.log")
	for _, row := range []struct {
		name     string
		changes  With
		findings reports
		want     bool
	}{
		{"the same log is torn", With{copied}, reports{torn, lost}, true},
		{"another log is torn", With{copied}, reports{fault(finding.LogTornTail, "0.log"), lost}, false},
		{"the torn end is only a warning", With{copied}, reports{warning(finding.LogTornTail, "2.log"), lost}, false},
		{"the log is a broker's", nil, reports{torn, lost}, false},
		{"the worst fault is no loss", With{copied}, reports{torn, fault(finding.BatchCRCMismatch, "2.log")}, false},
	} {
		c := Changed(t, "ab|cd", row.changes)
		all := findingsOf(c, row.findings)
		if got := triage.TornEndOfCopy(c.Open(), all, all[1]) != nil; got != row.want {
			t.Errorf("%s: got %t", row.name, got)
		}
	}
}

// For an error in a log dir, kafsck suggests repair. It suggests status if startup fixes the error, and fixing the cause if files can't
// be read. The result is that command or advice. The log is "ab|cd", and the findings are made by hand.
func TestTheStepForFindingsOfALogDir(t *testing.T) {
	chosen := With{Stopped, Has("u-0", "a"), topic("t")}
	reportedRows{
		// The user has given --topic t. The repair only keeps that flag if all faults are in that topic.
		{"a chosen partition is damaged", chosen, reports{fault(finding.BatchCRCMismatch, "0.log")}, "repair --topic t 0"},
		{"another partition is damaged", chosen, reports{fault(finding.BatchCRCMismatch, "u-0/0.log")}, "repair 0"},
		{"a checkpoint is damaged", chosen, reports{fault(finding.CheckpointMalformed, HighWatermarks)}, "repair 0"},

		// status only predicts a broker's startup. Graylog keeps its journal in Kafka's format, but starts differently.
		{"a running Graylog has a repair plan", With{journal, Running}, reports{fault(finding.BatchCRCMismatch, "messagejournal-0/0.log")}, "repair 0"},
		{"Graylog isn't trusted to recover", With{journal}, reports{fault(finding.SnapshotCRCMismatch, "messagejournal-0/4.snapshot")}, "repair 0"},
		{"startup deletes the newest snapshot", nil, reports{fault(finding.SnapshotCRCMismatch, "4.snapshot")}, "status 0"},
		{"startup doesn't load a stray", With{Suffix(Stray, "t-0")}, reports{fault(finding.SnapshotCRCMismatch, "t-0"+Stray+"/4.snapshot")}, "repair 0"},

		// A read error is to be fixed first.
		{"a partition can't be read, and no log dir is nested", With{On("x/inner", Mkdir("."), Meta("version=0"), Has("u-0", ""))}, reports{fault(finding.IOError, "t-0")}, fixReadError},
		{"the log dir itself can't be read", nil, reports{fault(finding.IOError, ".")}, fixReadError},
	}.check(t, gist)
}

// shortName takes the leading zeros from the name of 2.log, so that a broker wouldn't load it. The advice is to "rename the segment" if a
// finding about a name puts records at risk, and the disk is writable. The result is that phrase, or "" for other advice.
func TestWhenASegmentIsToBeRenamed(t *testing.T) {
	shortName := Do(func(c *Cluster) { c.Must(os.Rename(c.Path("2.log"), filepath.Join(c.Path("t-0"), "2.log"))) })
	misnamed := warning(finding.FileName, "0.log")
	atRisk := finding.Detail{RecordsAtRisk: true}
	reportedRows{
		{"the name lacks the zeros", With{shortName}, reports{misnamed.with(atRisk)}, "rename the segment"},
		{"no records are at risk", With{shortName}, reports{misnamed}, ""},
		{"the disk is read-only", With{shortName, readOnly}, reports{misnamed.with(atRisk)}, ""},
		{"all names are right", nil, reports{misnamed.with(atRisk)}, ""},
		{"another fault puts the records at risk", With{shortName}, reports{warning(finding.SegmentsTruncated, "0.log").with(atRisk)}, ""},
	}.check(t, func(_ *Cluster, step advice.Step) string { return Phrases(wording(step), "rename the segment") })
}

// The log is "ab|cd". The rebuild that is suggested for an error in an index of segment 0 also fixes related warnings. The result is that
// command. It names 0.log if only that segment is rebuilt, and the partition t-0 if segment 2 is too.
func TestWhichFindingsARebuildTakesAlong(t *testing.T) {
	wrong := fault(finding.IndexSize, "0.index")
	txn := fault(finding.TxnIndexMismatch, "0.txnindex")
	reportedRows{
		// Missing and slow indexes come along, unless the user has accepted them with --baseline, or they are in a copy.
		{"a wrong index and a missing one", With{Stopped}, reports{wrong, warning(finding.IndexMissing, "2.log")}, rebuildInPlace + "0/t-0"},
		{"only a missing index", With{Stopped}, reports{warning(finding.IndexMissing, "2.log")}, rebuildInPlace + "0/t-0/2.log"},
		{"the baseline has the missing index", With{Stopped}, reports{wrong, warning(finding.IndexMissing, "2.log").with(finding.Detail{Baseline: true})}, rebuildInPlace + "0/t-0/0.log"},
		{"the missing index is in a copy", With{Stopped, Copy("t-0", "../x/u-0")}, reports{wrong, warning(finding.IndexMissing, "../x/u-0/2.log")}, rebuildInPlace + "0/t-0/0.log"},
		{"an index that makes fetches slow", With{Stopped}, reports{wrong, warning(finding.IndexEntriesMissing, "2.index")}, rebuildInPlace + "0/t-0"},
		{"the wrong index has no log that the command could name", With{Stopped, Remove("0.log")}, reports{wrong}, rebuildInPlace + "0/t-0"},

		// A .txnindex is built from a snapshot, so if both are wrong in a writable partition, the snapshot comes first.
		{"a misleading snapshot", With{Stopped}, reports{txn, warning(finding.SnapshotMismatch, "2.snapshot")}, "rebuild-index --kinds snapshot --in-place 0/t-0"},
		{"the snapshot is in another partition", With{Stopped, Has("u-0", "a")}, reports{txn, warning(finding.SnapshotMismatch, "u-0/1.snapshot")}, rebuildInPlace + "0/t-0/0.log"},
		{"the snapshot is on a read-only disk", With{Stopped, readOnly}, reports{txn, warning(finding.SnapshotMismatch, "2.snapshot")}, "rebuild-index --only-damaged --out-dir OUT 0/t-0/0.log"},
		{"the .txnindex has only a note", With{Stopped}, reports{wrong, note(finding.TxnIndexMismatch, "0.txnindex"), warning(finding.SnapshotMismatch, "2.snapshot")}, rebuildInPlace + "0/t-0/0.log"},
		{"the .txnindex has only a wrong owner", With{Stopped}, reports{wrong, warning(finding.OwnerMismatch, "0.txnindex"), warning(finding.SnapshotMismatch, "2.snapshot")}, rebuildInPlace + "0/t-0/0.log"},

		// A sparse index isn't damaged, so its rebuild has no --only-damaged.
		{"a sparse index", With{Stopped}, reports{note(finding.IndexSparse, "0.index")}, "rebuild-index --in-place 0/t-0"},
		{"a sparse index in an archive", With{Stopped, Archived}, reports{note(finding.IndexSparse, "../packed.tar/0/t-0/0.index")}, ""},
	}.check(t, gist)
}

// The user has named only 0.index of "ab|cd", and it points past its log. If the log has lost records, no rebuild brings them back, so
// kafsck suggests repair instead. The result is the suggested command, or "" for none.
func TestTheStepForAnIndexThatPointsPastItsLog(t *testing.T) {
	named := With{Stopped, Given("0.index")}
	pastLog := fault(finding.IndexBeyondLog, "0.index")
	reportedRows{
		{"the log has lost records", With{named, Cut(1)}, reports{pastLog}, "repair 0"},
		{"the log is complete", named, reports{pastLog}, rebuildInPlace + "0/t-0/0.log"},
		{"the user has accepted the fault with --baseline", With{named, Cut(1)}, reports{pastLog.with(finding.Detail{Baseline: true})}, ""},
		{"the finding is only a note", With{named, Cut(1)}, reports{note(finding.IndexBeyondLog, "0.index")}, ""},
	}.check(t, gist)
}

// The advice says what startup will do about a fault: it "repairs" it, or "cuts off" an end that may have had records. It also names the
// program that uses the files, which is Graylog for a journal in Kafka's format. The result lists which of the phrases in the last line
// it has. The log is "ab|cd", and the findings are made by hand.
func TestWhatAStepSaysAboutStartup(t *testing.T) {
	unflushed := RecoveryPoint(0)
	zeros := warning(finding.LogZeroTail, "2.log")
	snapshot := fault(finding.SnapshotCRCMismatch, "4.snapshot")
	reportedRows{
		{"zeros may hide batches", With{unflushed}, reports{zeros.with(finding.Detail{MayHideBatches: true})}, "cuts off"},
		{"the zeros are unused space", With{unflushed}, reports{zeros}, "repairs"},
		{"startup fixes the snapshot, but removes a -delete directory with records", nil, reports{snapshot, warning(finding.PartitionDelete, "t-0")}, "repairs, removes deleted"},
		{"the -delete directory is only left from a move, which is a note", nil, reports{snapshot, note(finding.PartitionDelete, "t-0")}, "repairs"},
		{"the broker is already running", With{Running}, reports{snapshot}, "is running"},
		{"Graylog owns the log", With{journal}, reports{fault(finding.BatchCRCMismatch, "messagejournal-0/0.log")}, "start Graylog"},
		{"Graylog must be stopped for a rebuild", With{journal}, reports{fault(finding.IndexSize, "messagejournal-0/0.index")}, "stop the broker"},
		{"a configuration shows that a broker has the copy", With{copied, Config("", "x")}, reports{fault(finding.IndexSize, "0.index")}, "stop the broker"},
	}.check(t, func(_ *Cluster, step advice.Step) string {
		return Phrases(wording(step), "cuts off", "repairs", "removes deleted", "is running", "start Graylog", "stop the broker")
	})
}

// Startup rebuilds the indexes of a segment that wasn't flushed before a crash, or that has no .index. The result is whether the advice
// to rebuild 0.timeindex adds that startup would do so too.
func TestWhichIndexesStartupWouldRebuild(t *testing.T) {
	Rows{
		{"the segment wasn't flushed", "ab|c", With{RecoveryPoint(0)}, "true"},
		{"the segment was flushed", "ab|c", With{RecoveryPoint(2)}, "false"},
		{"the flushed segment has no .index", "ab|c", With{Remove("0.index")}, "true"},
		{"0.timeindex belongs to no segment, so rebuilding segment 2 doesn't count", "~~c", With{Stopped, Remove("2.index")}, "false"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		if triage.NoteIfStartupRebuilds(s, advice.Step{}, nil).Why != "" {
			c.Error("a step that rebuilds no index has the note about startup")
		}
		return fmt.Sprint(triage.NoteIfStartupRebuilds(s, advice.Step{}, []string{c.Path("0.timeindex")}).Why != "")
	})
}

// After a crash, startup rebuilds the indexes of an unflushed segment, and the advice to rebuild one says so. That note must be left out
// if the index's fault makes startup fail, but not if it only makes fetches slow.
func TestAStartupThatFailsRebuildsNoIndex(t *testing.T) {
	c := Changed(t, "ab", unflushed)
	for harm, hasNote := range map[finding.Harm]bool{finding.SlowFetches: true, finding.StartupFails: false} {
		f := at(c, finding.IndexSize, finding.Error, "0.index")
		f.Detail.Harms = []finding.Harm{harm}
		if why := triage.NoteIfStartupRebuilds(c.Open(), advice.Step{}, []string{f.File}, f).Why; (why != "") != hasNote {
			t.Errorf("%v: the note is %q", harm, why)
		}
	}
}

// The run has only listed the files, and so has no findings. It still suggests creating a missing index, and putting back the missing
// logs of a copy (a partition outside any log dir). The result is the suggested command, or a constant for advice without one, or "" for
// no step.
func TestTheStepForWhatWasLeftOut(t *testing.T) {
	indexes := Do(func(c *Cluster) { c.Options.Scope = store.Scope{Indexes: store.IndexesChecked, Selects: true} })
	Rows{
		{"a log lacks its index", "ab", With{indexes, Remove("0.index")}, rebuildInPlace + "0/t-0"},
		{"the log without an index is in an archive", "ab", With{indexes, Remove("0.index"), Archived}, ""},
		{"a broker's partition has no segment", "ab", With{indexes, Remove("0.*")}, "status 0"},
		{"a copy has no segment", "ab", With{indexes, Remove("0.*"), copied}, putLogsBack},
		{"in a log dir, the broker may have deleted the missing log", "ab|c", With{indexes, Remove("2.log")}, ""},
		{"a copy lacks its newest log", "ab|c", With{indexes, Remove("2.log"), copied}, putLogsBack},
		{"a copy lacks its first log", "ab|c", With{indexes, Remove("0.log"), copied}, putLogsBack},
		{"--newest has left a segment out", "ab|c", With{indexes, newest, copied}, ""},
		{"a log that wasn't opened isn't missing", "ab", With{Do(func(c *Cluster) { c.Options.Scope.Logs = true }), copied}, ""},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		return gist(c, triage.ForLeftOut(s, s.Coverage()))
	})
}

// If the user has named only some segments of a partition, a suggested command names their logs instead of the directory. The result
// is the paths that stand for t-0 in that command.
func TestWhichPathsStandForAPartition(t *testing.T) {
	Rows{
		{"one of two logs was named", "ab|c", With{Given("0.log")}, "[0/t-0/0.log]"},
		{"an index stands for its log", "ab|c", With{Given("0.index")}, "[0/t-0/0.log]"},
		{"the log of the named index is missing", "ab|c", With{Remove("0.log"), Given("0.index")}, "[0/t-0]"},
		{"a snapshot stands for no log", "ab|c", With{Given("2.snapshot")}, "[0/t-0]"},
		{"all logs were named", "ab|c", With{Given("0.log", "2.log")}, "[0/t-0]"},
		{"a pending swap needs the whole directory", "ab|c", With{Copy("2.log", "2.log.swap"), Given("0.log")}, "[0/t-0]"},
		{"the log dir was named too", "ab|c", With{Given("0.log", "."), repeats}, "[0/t-0]"},
		{"the partition was named too", "ab|c", With{Given("t-0", "0.log"), repeats}, "[0/t-0]"},
		{"another partition was named too", "ab|c", With{Has("u-0", "a"), Given("0.log", "u-0")}, "[0/t-0/0.log]"},
	}.Check(t, func(c *Cluster) string {
		return c.Short(fmt.Sprint(triage.SelectedPaths(c.Open(), []string{c.Path("t-0")})))
	})
}

// repeats lets the given paths overlap.
var repeats = Do(func(c *Cluster) { c.Options.Repeats = true })

// Another disk or replica may change what status advises about a partition. So if the run has several log dirs, the command gets them
// all, with --partition. A directory that this flag can't select is named by its path. The result is the command.
func TestWhatACommandAboutPartitionsNames(t *testing.T) {
	second := Broker(1, "a")
	for _, row := range []struct {
		name       string
		changes    With
		partitions []string
		want       string
	}{
		{"one log dir", nil, []string{"t-0"}, "status 0/t-0"},
		{"two log dirs", With{second}, []string{"t-0", "../1/t-0"}, "status --partition t-0 0 1"},
		{"a stray", With{second, Suffix(Stray, "t-0")}, []string{"t-0" + Stray}, "status 0/t-0" + Stray},
		{"a folder without a partition's name", With{second, Copy("t-0", "saved")}, []string{"saved"}, "status 0/saved"},
		{"a log dir that wasn't given", With{second, Broker(2, "a"), Withheld}, []string{"t-0"}, "status 0/t-0"},
		{"a path that doesn't exist", With{second}, []string{"../x/y/t-0"}, "status x/y/t-0"},
	} {
		c := Changed(t, "a", row.changes)
		var paths []string
		for _, name := range row.partitions {
			paths = append(paths, c.Path(name))
		}
		if got := gist(c, advice.Do("", triage.AboutPartitions(c.Open(), advice.Kafsck("status"), paths...))); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

// kafsck can infer index.interval.bytes from an existing index. The dense log has an index entry for each batch, unlike with the
// default. The suggested rebuild of t-0 only gets --interval if it wouldn't arrive at that value from t-0 and the settings alone. The
// result is whether it has the flag.
func TestWhenARebuildNeedsTheIntervalAsAFlag(t *testing.T) {
	const dense = "abcdefghijklmnop"
	Rows{
		{"the partition's own index shows the interval", dense, nil, "false"},
		{"only another partition shows the interval", "a", With{Has("t-1", dense)}, "true"},
		{"server.properties has another interval", dense, With{Config("log.index.interval.bytes=8000", "0")}, "true"},
		{"nothing contradicts the default", "a", nil, "false"},
	}.Check(t, func(c *Cluster) string {
		return fmt.Sprint(strings.Contains(triage.RebuildIndex(c.Open(), c.Path("t-0")).Line(), "--interval"))
	})
}
