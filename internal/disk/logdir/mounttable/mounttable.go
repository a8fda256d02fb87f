// Package mounttable reads the mounts of this process, as Linux lists them in /proc/self/mountinfo.
package mounttable

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Mount is one line of the table.
type Mount struct {
	Point   string // where it is mounted
	Root    string // the directory of the file system that is mounted there
	Kind    string // the type of the file system
	Options string // those of the file system, separated by commas
}

// Table lists the mounts in the order in which they were made.
type Table []Mount

// Read returns this process's mounts, or none on a system that doesn't list them as Linux does.
func Read() Table {
	content, _ := os.ReadFile("/proc/self/mountinfo")
	return Parse(string(content))
}

type contextKey struct{}

// Of returns the mounts of the run that ctx belongs to. Those are the system's, unless a test has set others.
func Of(ctx context.Context) Table {
	if table, isSet := ctx.Value(contextKey{}).(Table); isSet {
		return table
	}
	return Read()
}

// With returns a context for which Of returns a table.
func With(ctx context.Context, table Table) context.Context {
	return context.WithValue(ctx, contextKey{}, table)
}

// Parse reads lines such as "36 35 98:0 /root /point rw master:1 - ext4 /dev/sda rw".
func Parse(content string) (table Table) {
	const rootField, pointField = 3, 4
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	for line := range strings.Lines(content) {
		before, after, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " - ")
		kind, _, _ := strings.Cut(after, " ")
		options := after[strings.LastIndex(after, " ")+1:]
		if fields := strings.Split(before, " "); len(fields) > pointField {
			table = append(table, Mount{Point: unescape(fields[pointField]), Root: unescape(fields[rootField]), Kind: kind, Options: options})
		}
	}
	return table
}

// At returns the innermost mount that has an absolute path without links.
func (t Table) At(path string) Mount {
	found := Mount{Point: "/"}
	for _, m := range t {
		if m.has(path) && len(m.Point) >= len(found.Point) {
			found = m
		}
	}
	return found
}

func (m Mount) has(path string) bool {
	relative, err := filepath.Rel(m.Point, path)
	return err == nil && filepath.IsLocal(relative)
}

// localLockOptions lists, by the type of the file system, the options that keep POSIX locks from other machines. NFS also
// has local_lock=flock, which only concerns another kind of lock.
var localLockOptions = map[string][]string{
	"cifs":   {"nobrl"},
	"smb3":   {"nobrl"},
	"nfs":    {"nolock", "local_lock=all", "local_lock=posix"},
	"nfs4":   {"nolock", "local_lock=all", "local_lock=posix"},
	"lustre": {"localflock"},
	"gfs2":   {"localflocks"},
	"ocfs2":  {"localflocks"},
}

// LocalLockOption returns the option because of which the mount doesn't show the locks of other machines, or "".
func (m Mount) LocalLockOption() string {
	for _, option := range localLockOptions[m.Kind] {
		if slices.Contains(strings.Split(m.Options, ","), option) {
			return option
		}
	}
	return ""
}

// KeepsLocksLocal reports whether the mount has a LocalLockOption.
func (m Mount) KeepsLocksLocal() bool { return m.LocalLockOption() != "" }
