package evidence

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// LastCopiesFinding returns the finding about the deleted logs of a partition, which only a running broker still has. It
// is for a loss whose offsets no other file shows.
func LastCopiesFinding(partitionDir string, logs []logdir.DeletedLog) finding.Finding {
	return lastCopiesAt(finding.RecordsMissing, filepath.Join(partitionDir, filepath.Base(logs[0].Place)), logs)
}

// DeletedDirectoryFinding is LastCopiesFinding for a partition whose directory is missing.
func DeletedDirectoryFinding(dir string, logs []logdir.DeletedLog) finding.Finding {
	f := LastCopiesFinding(dir, logs)
	f.Detail.DirectoryMissing = true
	f.Message = "the directory of " + filepath.Base(dir) + " is missing, but " + f.Message
	return f
}

// DeletedMetadataFinding is LastCopiesFinding for a metadata log whose directory is missing.
func DeletedMetadataFinding(dir string, logs []logdir.DeletedLog) finding.Finding {
	f := lastCopiesAt(finding.MetadataLogMissing, dir, logs)
	f.Message = MetadataDir + " is missing, but " + f.Message
	return f
}

func lastCopiesAt(code finding.Code, path string, logs []logdir.DeletedLog) finding.Finding {
	f := finding.At(code, path)
	f.Severity = finding.Error
	f.Message = "the broker still uses " + text.Count(len(logs), "log") + " that somebody has deleted"
	f.Broker = "the records that only a deleted file has are lost when the broker stops"
	return f
}

// AbsentWithLastCopies is ConfirmedAbsent for a partition whose deleted logs the broker has open. The checkpoints may have
// been deleted too.
func (d *Dir) AbsentWithLastCopies(name logdir.PartitionDir, logs []logdir.DeletedLog) *PartitionState {
	state := d.ConfirmedAbsent(name, d.Listing)
	if len(state.Missing) == 0 {
		state.Findings = []finding.Finding{DeletedDirectoryFinding(state.Path, logs)}
	}
	return state
}
