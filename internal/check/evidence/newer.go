package evidence

import (
	"errors"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// MayBeNewer reports whether a finding could be caused by the format of a newer Kafka release,
// rather than by damage.
func MayBeNewer(fsys *logdir.FS, f *finding.Finding) bool {
	switch f.Code {
	case finding.BatchBadMagic, finding.BatchBadCodec, finding.ControlMalformed, finding.RecordUndecodable,
		finding.SnapshotVersion, finding.LogTooLarge, finding.OffsetOverflow, finding.FileName:
		return true
	case finding.CheckpointMalformed, finding.MetaPropertiesMalformed, finding.QuorumStateMalformed:
		return hasOtherVersion(fsys, f.File)
	case finding.IndexMissing, finding.TimeIndexMissing:
		return false
	}
	// An index doesn't say which layout it has: wider entries look like garbage.
	return f.Code.Area() == finding.AreaIndex
}

// hasOtherVersion reports whether a small file is rejected for the version that it names.
func hasOtherVersion(fsys *logdir.FS, path string) bool {
	content := logdir.ParseName(filepath.Base(path)).Kind.About().Content
	f, size, err := fsys.OpenFile(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return content != nil && errors.Is(content.Scan(f, size, func(any) error { return nil }), statefile.ErrVersion)
}
