package logdir

import (
	"regexp"
	"slices"
	"strings"
)

// deletedOpenName matches the names under which NFS, FUSE and SMB keep a deleted file while a program has it open. The
// file stays if that program's machine dies.
var deletedOpenName = regexp.MustCompile(`^\.(nfs[[:xdigit:].]+|fuse_hidden[[:xdigit:]]+|smbdelete.+)$`)

// rsyncName matches the name of a file that rsync is still receiving, such as .00000000000000000450.log.Ab3xYz. openrsync
// appends ten characters instead of six. A name that begins with ._ is from macOS.
var rsyncName = regexp.MustCompile(`^\.[^_].*\.[[:alnum:]]{6,}$`)

// IsTransient reports whether a file system or rsync has named a file. Such a file may contain batches, but they are usually
// outdated or incomplete. So, like a .deleted file, it is only read if the user names it.
func IsTransient(name string) bool {
	if !strings.HasPrefix(name, ".") {
		return false
	}
	return deletedOpenName.MatchString(name) || rsyncName.MatchString(name)
}

var fileManagerNames = []string{".DS_Store", "Thumbs.db", "desktop.ini"}

// IsIncidental reports whether a file with this name can appear without anybody's intent, for example because
// somebody has looked at the directory in a file manager.
func IsIncidental(name string) bool {
	return slices.Contains(fileManagerNames, name) || MayBeAddedByMacOS(name) || IsTransient(name)
}

// IsWrittenByBroker reports whether a broker could have given a file this name.
func IsWrittenByBroker(name string) bool {
	parsed := ParseName(name)
	isKafscks := parsed.Suffix == Backup || parsed.Suffix == Rebuilding
	return parsed.Kind != KindUnknown && !isKafscks && !IsIncidental(name)
}
