package evidence

import (
	"cmp"
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
	"github.com/kafsck/kafsck/internal/finding"
)

// Files that were restored or copied by another user can keep a broker from starting. This file reports the permissions
// that the broker's operating system user lacks. That user comes from --user, or is inferred from the owners of the
// files.

// needs returns the permissions that a broker needs on a file. The broker replaces its small files, such as
// checkpoints, by writing a .tmp file and renaming it. So it only has to read them, but must be able to overwrite a
// leftover .tmp file. It removes other leftovers, such as .deleted files, without opening them. Renaming and removing
// need only write access to the directory.
func needs(e *logdir.Entry) xattr.Permissions {
	switch kind, suffix := e.ParsedName.Kind, e.ParsedName.Suffix; {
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

// needsInPartition is like needs, for a file in a partition's directory. A broker refuses to load
// one with any file that it can't read, whatever its name
// (LogLoader.removeTempFilesAndCollectSwapFiles).
func needsInPartition(e *logdir.Entry) xattr.Permissions {
	if !e.Access.Mode.IsRegular() {
		return 0
	}
	return needs(e) | mayRead
}

// denied returns one finding for all permissions that the broker lacks on a directory and its
// files, or nil. It doesn't check the permissions in except. Access that the user might have
// through an unknown group is only reported if nothing else is denied.
func (d *Dir) denied(dir string, files []logdir.Entry, needs func(*logdir.Entry) xattr.Permissions, except xattr.Permissions) *finding.Finding {
	var certain, unlessInGroup *finding.Finding
	// see checks one object, which is a file or a directory with its owner and mode.
	see := func(o object, need xattr.Permissions) {
		need &^= except
		if d.brokerUser.may(need, o) {
			return
		}
		// Only the first object of each of the two kinds gets a finding. Later ones increase its count.
		first := &certain
		if _, dependsOnGroup := d.brokerUser.mayInGroup(need, o); dependsOnGroup {
			first = &unlessInGroup
		}
		if *first == nil {
			*first = d.mismatch(o, need)
		} else {
			(*first).Detail.Count = (*first).Count() + 1
		}
	}
	see(objectAt(d.Listing.FS(), dir), mayUse) // read, write and enter
	for i := range files {
		see(object{files[i].Path, files[i].Access}, needs(&files[i]))
	}
	return cmp.Or(certain, unlessInGroup)
}

// mismatch returns the finding for a file on which the broker lacks permissions. It is an error only if it doesn't
// rest on a guess about the user or its groups.
func (d *Dir) mismatch(o object, need xattr.Permissions) *finding.Finding {
	user, verb := &d.brokerUser, "read"
	if user.may(need&^mayWrite, o) {
		verb = "write"
	}
	f := finding.At(finding.OwnerMismatch, o.path)
	f.Message = fmt.Sprintf("user %d can't %s %s (%s, owner %d)", user.UID, verb, o.path, o.Mode, o.UID)
	// dependsOnGroup means that the user would have access as a member of the group gid, and kafsck doesn't know
	// whether it is one. The user is certain if --user named it, or if it owns a checkpoint; otherwise it is a guess.
	gid, dependsOnGroup := user.mayInGroup(need, o)
	if user.certain && !dependsOnGroup {
		f.Severity = finding.Error
	}
	switch {
	case dependsOnGroup:
		f.Detail.Group = &gid
		f.Message += fmt.Sprintf(" unless it is in group %d; name the broker's user and groups, as in --user %d:%[1]d", gid, user.UID)
	case d.setup.User == nil:
		f.Message += "; if the broker runs as another user, name that user with --user"
	}
	return &f
}

// checkPermissions reports missing permissions on the log dir and its own files. A finding that rests on a guess is
// listed as unverified, apart from the faults that the files prove.
func (f *startupCheck) checkPermissions() {
	const noExceptions = 0
	switch denial := f.denied(f.Path, f.Listing.Files(), needs, noExceptions); {
	case denial == nil:
	case denial.Severity == finding.Error:
		f.Faults = append(f.Faults, *denial)
	default:
		f.Unverified = append(f.Unverified, *denial)
	}
}

// checkPermissions reports missing permissions on a partition's directory and files.
func (a *stateBuilder) checkPermissions() {
	var except xattr.Permissions
	user := &a.logDir.brokerUser
	// Missing write access isn't reported for a read-only copy. If the user is only a guess, it is
	// reported only in a log dir that a broker has used, and only if the caller asks for such guesses
	// or the user can't write to the partition's directory itself.
	worthGuessing := a.known.ReportUnverified || !user.may(mayWrite, objectAt(a.partition.FS(), a.partition.Path))
	reportsGuess := func() bool { return worthGuessing && wasUsedByBroker(a.logDir.Listing) }
	checksWriting := !user.readOnly && (user.certain || reportsGuess())
	if !checksWriting {
		except = mayWrite
	}
	f := a.logDir.denied(a.partition.Path, a.partition.Files(), needsInPartition, except)
	if f == nil {
		return
	}
	// A finding below Error rests on a guess about the user or its groups. It is dropped while the broker is
	// running.
	if onlyGuessWhileRunning := f.Severity != finding.Error && a.logDir.BrokerRunning; !onlyGuessWhileRunning {
		a.Findings = append(a.Findings, *f)
	}
}
