package evidence

import (
	"fmt"
	"io/fs"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// needs returns the permissions that a broker needs on a file. It replaces its small files
// by renaming new ones, and removes leftovers unread: for both, the directory decides.
func needs(e *logdir.Entry) fs.FileMode {
	switch kind, suffix := e.File.Kind, e.File.Suffix; {
	case kind == logdir.KindUnknown, kind == logdir.KindCleanShutdown:
		return 0
	case suffix == logdir.Temporary:
		return mayWrite
	case suffix != logdir.NoSuffix && suffix != logdir.Swap:
		return 0
	case kind == logdir.KindLog, kind.IsIndex(), kind == logdir.KindLock:
		return mayRead | mayWrite
	}
	return mayRead
}

// denied returns one finding for all that the broker can't use of a directory and its
// files, or nil. It doesn't check the permissions in except.
func (d *Dir) denied(dir string, files []logdir.Entry, except fs.FileMode) (first *finding.Finding) {
	see := func(path string, access logdir.Access, need fs.FileMode) {
		switch {
		case d.runner.may(need&^except, access):
		case first != nil:
			first.Detail.Count = first.Count() + 1
		default:
			verb := "read"
			if d.runner.may(need&^mayWrite, access) {
				verb = "write"
			}
			first = new(finding.At(finding.OwnerMismatch, path))
			first.Message = fmt.Sprintf("user %d can't %s %s (%s, owner %d)", d.runner.UID, verb, path, access.Mode, access.UID)
			first.Broker = "fails with AccessDeniedException at the next start, and the log dir goes offline"
			if d.runner.sure {
				first.Severity = finding.Error
			}
			if d.setup.User == nil {
				first.Message += "; if the broker is another user, say so with --user"
			}
		}
	}
	see(dir, d.Listing.FS().Access(dir), mayRead|mayWrite|mayEnter)
	for i := range files {
		see(files[i].Path, files[i].Access, needs(&files[i]))
	}
	return first
}

// access reports what the broker can't use of the log dir itself.
func (f *fit) access() {
	switch x := f.denied(f.Path, f.Listing.Files(), 0); {
	case x == nil:
	case f.runner.sure:
		f.Faults = append(f.Faults, *x)
	default:
		f.Doubts = append(f.Doubts, *x)
	}
}

// owner reports what the broker can't use of a partition.
func (a *account) owner() {
	var except fs.FileMode
	runner := &a.dir.runner
	suspect := a.known.Doubts || !runner.may(mayWrite, a.p.FS().Access(a.p.Path))
	if runner.readOnly || !runner.sure && (!suspect || !used(a.dir.Listing)) {
		except = mayWrite
	}
	if f := a.dir.denied(a.p.Path, a.p.Files(), except); f != nil && (runner.sure || !a.dir.Live) {
		a.Findings = append(a.Findings, *f)
	}
}
