//go:build unix

package place

import (
	"errors"
	"testing"
)

// rootWith opens a new directory with these subdirectories.
func rootWith(t *testing.T, dirs ...string) dirHandle {
	root, _, err := openNearestExisting(t.TempDir())
	require(t, err)
	t.Cleanup(func() { require(t, root.Close()) })
	for _, dir := range dirs {
		require(t, root.MkdirAll(dir, 0o700))
	}
	return root
}

func TestOnlyAPartitionInUseCanHideANewDirectory(t *testing.T) {
	root := rootWith(t, "lost+found", "t-1.0123456789abcdef0123456789abcdef-delete")
	require(t, root.WriteFile("t-2", nil, 0o600))
	if got := root.anyPartition(); got != "" {
		t.Errorf("got %q", got)
	}
	require(t, root.Mkdir("t-0"))
	if got := root.anyPartition(); got != "t-0" {
		t.Errorf("got %q", got)
	}
}

func TestDirectoryIsCreatedEvenIfNoPartitionCanHideIt(t *testing.T) {
	for name, dirs := range map[string][]string{"no partition": nil, "the temporary name is taken": {"t-0/temp"}} {
		root := rootWith(t, dirs...)
		require(t, root.createDir("new", "temp", currentUserAccess(0o600)))
		for _, dir := range append(dirs, "new") {
			if _, err := root.Lstat(dir); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestDirectoryThatAnotherRunCreatedKeepsItsMode(t *testing.T) {
	root := rootWith(t, "out")
	require(t, root.Chmod("out", 0o750))
	out, err := root.mkdirAndEnter("out", currentUserAccess(0o600))
	require(t, err)
	info, err := out.Stat()
	require(t, errors.Join(err, out.Close()))
	if info.Mode().Perm() != 0o750 {
		t.Errorf("got %v", info.Mode())
	}
}
