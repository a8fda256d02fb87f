package advice

import (
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice/shell"
)

// This file builds the shell commands that kafsck suggests to the operator for deleting files. It runs none of them.
// On Windows they are for PowerShell: cmd.exe has no way to keep % in a path from being expanded.

// RemoveDir returns the command that deletes a directory with all that is in it.
func RemoveDir(dir string) Command {
	if runtime.GOOS == "windows" {
		return removeItems([]string{dir}).Args("-Recurse")
	}
	return Run("rm", "-r", "--").Paths(dir)
}

// RemoveFiles returns the command that deletes files.
func RemoveFiles(files []string) Command {
	if runtime.GOOS == "windows" {
		return removeItems(files)
	}
	return Run("rm", "--").Paths(files...)
}

// RemoveSegments returns the command that deletes whole segments. The caller names all their files. Except on
// Windows, adjacent files of one segment are shortened to one pattern: 100.log and 100.index become 100.*.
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

// ThenWrite returns a command that runs c, and then writes lines to a file. The file keeps its owner, unless it is
// hardLinked: it is then removed first, so that a backup that shares it stays as it is.
func (c Command) ThenWrite(file string, lines []string, hardLinked bool) Command {
	then := and
	write := Run("printf", `%s\n`).Args(lines...).With(RedirectTo, Path(file))
	if runtime.GOOS == "windows" {
		then = Word{syntax: "-ErrorAction Stop;"} // Windows PowerShell has no &&
		write = Run("Set-Content", "-Encoding", "ascii", "-LiteralPath").With(powerShellList(Path(file).text), Literal("-Value"), powerShellList(lines...))
	}
	if hardLinked {
		c = c.With(then).With(RemoveFiles([]string{file})...)
	}
	return c.With(then).With(write...)
}

func powerShellList(texts ...string) Word { return Word{syntax: shell.PowerShellList(texts)} }

func removeItems(paths []string) Command {
	absolute := make([]string, len(paths))
	for i, path := range paths {
		absolute[i] = Path(path).text
	}
	return Run("Remove-Item", "-LiteralPath").With(powerShellList(absolute...))
}
