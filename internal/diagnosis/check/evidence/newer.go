package evidence

import (
	"errors"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// MayBeNewer reports whether a finding could be caused by the format of a newer Kafka release,
// rather than by damage. If the cluster's release is newer than kafsck knows, such a finding is reported as
// unsupported instead, unless the user gives --allow-newer.
func MayBeNewer(fsys *logdir.FS, f *finding.Finding) bool {
	switch f.Code {
	// These report a value, a size or a name that the known releases don't allow, but a newer one might.
	case finding.BatchBadMagic, finding.BatchBadCodec, finding.ControlMalformed, finding.RecordUndecodable,
		finding.SnapshotVersion, finding.LogTooLarge, finding.OffsetOverflow, finding.FileName:
		return true
	case finding.CheckpointMalformed, finding.MetaPropertiesMalformed, finding.QuorumStateMalformed:
		return hasOtherVersion(fsys, f.File)
	case finding.IndexMissing, finding.TimeIndexMissing:
		return false
	}
	// Any other finding about an index counts. Index files have no version field, so a newer layout with wider
	// entries would look like garbage.
	return f.Code.Area() == finding.AreaIndex || f.Code == finding.RemoteIndexCached
}

// hasOtherVersion reports whether a checkpoint, meta.properties or quorum-state file fails to parse because it
// declares an unknown version.
func hasOtherVersion(fsys *logdir.FS, path string) bool {
	// content is the parser for files with this name, or nil.
	content := logdir.ParseName(filepath.Base(path)).Kind.About().Content
	f, size, err := fsys.OpenFile(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return content != nil && errors.Is(content.Scan(f, size, func(any) error { return nil }), statefile.ErrVersion)
}
