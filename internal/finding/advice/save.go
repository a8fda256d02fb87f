package advice

import (
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding/advice/shell"
)

// This file has the commands that save a program's output, or copy files from other machines.

// SaveOutput writes the output of c to InOut(name). It needs a new Out, because the output may be the last copy of
// records that a second run no longer finds.
func SaveOutput(c Command, name string) []Command {
	return []Command{Run("mkdir").With(Out), c.With(redirectTo, InOut(name))}
}

// SaveLeaders writes the report of DescribeTopics to a file.
func (t Tools) SaveLeaders(file Word) Command { return t.DescribeTopics().With(redirectTo, file) }

// SaveQuorum writes the report of DescribeQuorum to a file.
func (t Tools) SaveQuorum(file Word) Command { return t.DescribeQuorum().With(redirectTo, file) }

// SaveFreeScript writes the script that a command "kafsck usage --free" prints to free.sh, which is a report.
func SaveFreeScript(usage Command) Command { return usage.With(redirectTo).Args("free.sh") }

// FetchDigest makes a digest on a host, and copies it into the working directory. A digest is a report.
func FetchDigest(host, file string) []Command {
	return []Command{makeDigest(Literal(host), file), Run("scp").With(remote(host, file)).Args(".")}
}

// FetchDigestOfMachine is FetchDigest for the placeholder MACHINE. It also returns the local file.
func FetchDigestOfMachine() (commands []Command, file Word) {
	const remoteFile = "digest.kfd"
	machine := Placeholder("MACHINE")
	file = Placeholder("MACHINE.kfd")
	fetch := Run("ssh").With(machine).Args("cat", remoteFile).With(redirectTo, file)
	return []Command{makeDigest(machine, remoteFile), fetch}, file
}

func makeDigest(host Word, file string) Command {
	return Run("ssh").With(host).Args("kafsck", "scrub", "--digest", file).With(Placeholder("LOGDIR"))
}

// fetched is the placeholder of the directory that gets the copies from other machines.
const fetched = "FETCHED"

// RemoteDirs are directories on one host.
type RemoteDirs struct {
	Host string
	// Paths may end in "*", which the host expands.
	Paths []string
	// Into is the subdirectory of FETCHED for the copies, or "" for FETCHED itself.
	Into string
}

// FetchDirs copies directories into a new FETCHED. scp would merge them with earlier copies, which may be of another
// replica, or have records that the host has lost since.
func FetchDirs(all ...RemoteDirs) []Command {
	mkdir := Run("mkdir", fetched)
	var copies []Command
	for _, dirs := range all {
		to := path.Join(fetched, dirs.Into)
		if dirs.Into != "" {
			mkdir = mkdir.Args(to)
		}
		scp := Run("scp", "-rp")
		for _, dir := range dirs.Paths {
			prefix, isPattern := strings.CutSuffix(dir, "*")
			source := remote(dirs.Host, prefix)
			if isPattern {
				source.text += "*"
			}
			scp = scp.With(source)
		}
		copies = append(copies, scp.Args(to))
	}
	return append([]Command{mkdir}, copies...)
}

// RemoteFile is a file of a partition on another host.
type RemoteFile struct {
	Host, Path string
	// WithSiblings asks for all files of the partition.
	WithSiblings bool
	// Into is the subdirectory of FETCHED that gets the partition's directory.
	Into string
}

// FetchFiles copies files into a new directory for each partition. FETCHED may exist, because a repair can ask for the
// files of one partition after another.
func FetchFiles(files ...RemoteFile) []Command {
	var parents, partitions []string
	var copies []Command
	for _, f := range files {
		parent := path.Join(fetched, f.Into)
		if !slices.Contains(parents, parent) {
			parents = append(parents, parent)
		}
		to := path.Join(parent, path.Base(path.Dir(f.Path)))
		isFirst := !slices.Contains(partitions, to)
		if isFirst {
			partitions = append(partitions, to)
		}
		switch {
		case !f.WithSiblings:
			copies = append(copies, Run("scp").With(remote(f.Host, f.Path)).Args(to))
		case isFirst: // one command copies the whole directory
			all := remote(f.Host, path.Dir(f.Path))
			all.syntax = "/*"
			copies = append(copies, Run("scp").With(all).Args(to))
		}
	}
	return append([]Command{Run("mkdir", "-p").Args(parents...), Run("mkdir").Args(partitions...)}, copies...)
}

// remote returns a word that names a file of another machine, for scp.
func remote(host, file string) Word { return Literal(host + ":" + shell.RemotePath(file)) }
