package advice

import (
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice/shell"
)

// This file builds the shell commands that kafsck suggests to the operator for deleting files. It runs none of them.
// On Windows they are for PowerShell: cmd.exe has no way to keep % in a path from being expanded.

// forPowerShell is a variable, so that a test can run the commands for Windows on any system.
var forPowerShell = runtime.GOOS == "windows"

// RemoveDir returns the command that deletes a directory with all that is in it.
func RemoveDir(dir string) Command {
	if forPowerShell {
		return removeItems([]string{dir}).Args("-Recurse")
	}
	return Run("rm", "-r", "--").Paths(dir)
}

// RemoveFiles returns the command that deletes files.
func RemoveFiles(files []string) Command {
	if forPowerShell {
		return removeItems(files)
	}
	return Run("rm", "--").Paths(files...)
}

// RemoveSegments returns the command that deletes whole segments. The caller names all their files. Except on
// Windows, adjacent files of one segment are shortened to one pattern: 100.log and 100.index become 100.*.
func RemoveSegments(files []string) Command {
	if forPowerShell {
		return removeItems(files)
	}
	command := Run("rm", "--")
	for _, file := range files { // all files of a segment are named after its base offset
		command = append(command, AnyExtension(strings.TrimSuffix(file, filepath.Ext(file))))
	}
	return slices.Compact(command)
}

// TextFile is a small file with the lines that it has, or should get.
type TextFile struct {
	Path  string
	Lines []string
}

func (f TextFile) print() Command { return Run("printf", `%s\n`).Args(f.Lines...) }

// IfUnchanged returns the beginning of a command. What follows it only runs if a log still has a size, and the files
// still have their lines. Otherwise the command prints the refusal, and fails.
func IfUnchanged(refusal, log string, size int64, files ...TextFile) Command {
	if forPowerShell {
		// By default, a missing file is no reason for PowerShell to stop, and has the length 0.
		changed := "(Get-Item -ErrorAction Stop -LiteralPath " + powerShellList(Path(log).text).syntax + ").Length -ne " + text.Int(size)
		for _, f := range files {
			content := "(Get-Content -LiteralPath " + powerShellList(Path(f.Path).text).syntax + ")"
			changed += " -or (" + content + " -join ',') -ne " + powerShellList(strings.Join(f.Lines, ",")).syntax
		}
		return Command{{syntax: "if (" + changed + ") { throw " + powerShellList(refusal).syntax + " };"}}
	}
	check := Run("test").With(outputOf(Run("wc", "-c").With(Word{syntax: "<"}, Path(log)))).Args("-eq", text.Int(size))
	for _, f := range files {
		check = check.With(and, Literal("test"), outputOf(Run("cat").Paths(f.Path)), Word{syntax: "="}, outputOf(f.print()))
	}
	return check.With(orRefuse(refusal), and)
}

// ScriptLines returns the lines of a script that run a removal if a check from IfUnchanged passes. The check may be empty.
func ScriptLines(check, removal Command) []string {
	// If the lines are pasted, PowerShell runs the one after a failed check. A POSIX shell doesn't, because of the "&&".
	if len(check) == 0 || forPowerShell {
		return []string{check.With(removal...).InScript().Line()}
	}
	return []string{check.Line(), removal.InScript().Line()}
}

// InScript returns c in a form that also fails if an earlier such command has, because a script exits with the status of
// its last command. Calling exit instead would skip the other partitions, and close the terminal of somebody who pastes
// the command. PowerShell needs no help, because a failed check throws.
func (c Command) InScript() Command {
	if forPowerShell {
		return c
	}
	return c.With(Word{syntax: `|| failed=1; test -z "${failed-}"`})
}

func outputOf(c Command) Word { return Word{syntax: `"$(` + c.Line() + `)"`} }

// ThenWrite returns a command that runs c, and then gives an existing file its new lines. The file keeps its owner, and is
// never left empty. It is overwritten in place and then cut to its length, because a full disk may not give back the block
// that ">" releases. A hardLinked file is replaced by a copy instead, so that a backup that shares it stays as it is.
func (c Command) ThenWrite(f TextFile, hardLinked bool) Command {
	file := Path(f.Path)
	temporary := Path(f.Path + ".tmp") // the name that Kafka uses too
	switch {
	case forPowerShell:
		then := Word{syntax: "-ErrorAction Stop;"} // Windows PowerShell has no &&
		write := Run("Set-Content", "-Encoding", "ascii", "-LiteralPath").With(powerShellList(temporary.text), Literal("-Value"), powerShellList(f.Lines...))
		move := Run("Move-Item", "-Force", "-LiteralPath").With(powerShellList(temporary.text), Literal("-Destination"), powerShellList(file.text))
		return slices.Concat(c.With(then), write.With(then), move)
	case hardLinked:
		return slices.Concat(c.With(and), Run("cp", "-p").With(file, temporary, and), f.print().With(redirectTo, temporary, and), Run("mv").With(temporary, file))
	}
	size := len(strings.Join(f.Lines, "\n") + "\n")
	cut := Run("dd", "if=/dev/null", "of="+file.text, "bs=1", "seek="+text.Int(size)).With(Word{syntax: "2>/dev/null"})
	return slices.Concat(c.With(and), f.print().With(Word{syntax: "1<>"}, file, and), cut)
}

func powerShellList(texts ...string) Word { return Word{syntax: shell.PowerShellList(texts)} }

func removeItems(paths []string) Command {
	absolute := make([]string, len(paths))
	for i, path := range paths {
		absolute[i] = Path(path).text
	}
	return Run("Remove-Item", "-LiteralPath").With(powerShellList(absolute...))
}
