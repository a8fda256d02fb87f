package advice

import (
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice/shell"
)

// This file has the commands that delete. On Windows they are for PowerShell: cmd.exe has no way
// to keep % in a path from being expanded.

// RemoveDir deletes a directory with all that is in it.
func RemoveDir(dir string) Command {
	if runtime.GOOS == "windows" {
		return removeItems([]string{dir}).Args("-Recurse")
	}
	return Run("rm", "-r", "--").Paths(dir)
}

// RemoveFiles deletes files.
func RemoveFiles(files []string) Command {
	if runtime.GOOS == "windows" {
		return removeItems(files)
	}
	return Run("rm", "--").Paths(files...)
}

// RemoveSegments deletes whole segments. The caller names all their files.
func RemoveSegments(files []string) Command {
	if runtime.GOOS == "windows" {
		return removeItems(files)
	}
	command := Run("rm", "--")
	for _, file := range files { // all files of a segment are named after its base offset
		command = append(command, AnyExtension(strings.TrimSuffix(file, filepath.Ext(file))))
	}
	return slices.Compact(command)
}

func removeItems(paths []string) Command {
	absolute := make([]string, len(paths))
	for i, path := range paths {
		absolute[i] = Path(path).text
	}
	return Run("Remove-Item", "-LiteralPath").With(Word{syntax: shell.PowerShellList(absolute)})
}
