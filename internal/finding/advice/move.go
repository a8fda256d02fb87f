package advice

import (
	"fmt"
	"path/filepath"
)

// This file has the commands that move and replace files. See the package's comment for the rules that they follow.

// MoveAway moves directories out of a log dir. Out may exist, because mv refuses to replace a directory that has files.
// It does replace a file, so use MoveFilesAway for those.
func MoveAway(dirs ...string) Step { return MoveInto(Out, dirs...) }

// MoveInto is MoveAway with another placeholder for the new directory.
func MoveInto(target Word, dirs ...string) Step {
	move := Run("mv")
	for _, dir := range dirs {
		word := Path(dir)
		// A Path is printed as the user typed it, but mv refuses "." and "..". Print the absolute path for these.
		if name := filepath.Base(dir); name == "." || name == ".." {
			word = Literal(word.text)
		}
		move = move.With(word)
	}
	return Change("move it away", Run("mkdir", "-p").With(target), move.With(target))
}

// MoveFilesAway moves some files of one partition to a new subdirectory of Out, which is named after the partition.
// Several partitions can therefore share Out, although their files have the same names.
func MoveFilesAway(files ...string) Step {
	if len(files) == 0 {
		return Step{}
	}
	target := InOut(filepath.Base(filepath.Dir(Path(files[0]).text)))
	return Change("move it away",
		Run("mkdir", "-p").With(Out),
		Run("mkdir").With(target),
		Run("mv").Paths(files...).With(target))
}

// MoveFilesInto moves files into an existing directory, and overwrites none there.
func MoveFilesInto(dir string, files ...string) Step {
	return Change("move the files", Run("mv", "-n").Paths(files...).Paths(dir))
}

// MoveApart moves directories into SAVED. They may have the same name, so each gets a subdirectory of its own.
func MoveApart(dirs ...string) []Command {
	if len(dirs) == 0 {
		return nil
	}
	mkdir := Run("mkdir").With(Placeholder("SAVED"))
	var moves []Command
	for i, dir := range dirs {
		to := fmt.Sprintf("SAVED/copy%d", i+1)
		mkdir = mkdir.Args(to)
		moves = append(moves, Run("mv").Paths(dir).Args(to))
	}
	return append([]Command{mkdir}, moves...)
}

// SetAside moves a file or a directory into keep, which it creates.
func SetAside(path, keep string) Step {
	return Change("move it away", Run("mkdir").Paths(keep), Run("mv").Paths(path, keep))
}

// Rename is the present path of a file, and the one that it should get.
type Rename struct{ From, To string }

// RenameFile is RenameFiles for one file.
func RenameFile(from, to string) Step { return RenameFiles(Rename{From: from, To: to}) }

// testAbsent is the beginning of a command that fails if a path exists.
var testAbsent = Run("test").With(Word{syntax: "!"}).Args("-e")

// RenameFiles gives files new names, and renames none of them if one of those is in use.
//
// mv -n never overwrites, but it may do nothing and still succeed, so a check comes first. That can't be failIfExists,
// because an interruption would leave a directory with the name of a segment's file.
func RenameFiles(renames ...Rename) Step {
	if len(renames) == 0 {
		return Change("rename the file")
	}
	var check Command
	var moves []Command
	for i, rename := range renames {
		if i > 0 {
			check = check.With(and)
		}
		check = check.With(testAbsent...).Paths(rename.To)
		moves = append(moves, Run("mv", "-n").Paths(rename.From, rename.To))
	}
	check = check.With(orRefuse("the new name is in use"))
	return Change("rename the file", append([]Command{check}, moves...)...)
}

// RenameDir gives a directory a name that isn't in use.
func RenameDir(from, to string) Step {
	return Change("rename the directory", append(failIfExists(to), Run("mv").Paths(from, to))...)
}

// InstallationID is in the temporary name that ReplaceDir gives its copy, where a broker would put a random id.
const InstallationID = "00000000000000000000000000000000"

// ReplaceDir replaces the partition directory dir by a copy of source. It moves the old directory into keep, which it
// creates. keep is "" if there is no old one.
//
// The copy's temporary name ends in -delete, so if copying is interrupted, the broker removes the incomplete directory.
func ReplaceDir(dir, source, keep string) Step {
	temporary := dir + "." + InstallationID + "-delete"
	// With "/.", cp fills the existing directory, so the operator can repeat a cp that has failed.
	contents := Path(source)
	contents.syntax = "/."
	return replace(dir, temporary, keep, Run("mkdir").Paths(temporary), Run("cp", "-Rp").With(contents, Path(temporary)))
}

// ReplaceFile is ReplaceDir for a file.
func ReplaceFile(file, source, keep string) Step {
	temporary := file + ".tmp" // the name that Kafka uses too
	return replace(file, temporary, keep, Run("cp", "-p").Paths(source, temporary))
}

// replace returns the step that makes a copy with a temporary name, and only then renames it to path.
func replace(path, temporary, keep string, copying ...Command) Step {
	step := Change("put the copy in place")
	if keep == "" {
		step.Commands = append(failIfExists(path), copying...)
	} else {
		step.Commands = append([]Command{Run("mkdir").Paths(keep)}, copying...)
		step.Commands = append(step.Commands, Run("mv").Paths(path, keep))
	}
	step.Commands = append(step.Commands, Run("mv").Paths(temporary, path))
	return step
}

// failIfExists guards a mv to path, which would replace a file there, or move its source into a directory there. Unlike
// test, mkdir says why it fails.
func failIfExists(path string) []Command {
	return []Command{Run("mkdir").Paths(path), Run("rmdir").Paths(path)}
}
