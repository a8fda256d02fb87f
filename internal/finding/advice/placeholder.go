package advice

import (
	"slices"
)

// Explained is a placeholder of a step, and what the operator puts in its place.
type Explained struct{ Name, Means string }

// HoldsOnlyCopy reports whether the placeholder is a directory that may get the only copy of some records.
func (e Explained) HoldsOnlyCopy() bool { return e.Name == "OUT" || e.Name == "SAVED" }

var meanings = []Explained{
	{Name: "OUT", Means: "a new directory outside of every log dir"},
	{Name: "HOST:PORT", Means: "the address of a running broker"},
	{Name: "ZOOKEEPER-CONNECT", Means: "the broker's zookeeper.connect"},
	{Name: "BACKUP", Means: "a directory that has copies of the partition directories"},
	{Name: "OTHER-DIR", Means: "the partition's directory from another broker or a backup"},
	{Name: "FETCHED", Means: "a new directory for the copies"},
	{Name: "SAVED", Means: "a new directory for the unused replicas, outside of every log dir"},
	{Name: "OLD-DIRECTORY-ID", Means: "the DirectoryId of this node's Follower row in the output of the first command"},
	{Name: "MACHINE", Means: "the host of the other broker or controller"},
	{Name: "PARTITION", Means: "a partition's name"},
	{Name: "FILE", Means: "the name of a new file"},
	{Name: "LOGDIR", Means: "the broker's log dirs"},
	{Name: "USER", Means: "the user that the broker runs as"},
}

// IsPlaceholder reports whether a word is one of the placeholders that the output explains.
func IsPlaceholder(word string) bool {
	return slices.ContainsFunc(meanings, func(m Explained) bool { return m.Name == word })
}

// Placeholders returns the placeholders in the commands of a step, in the order of their first use.
func (s Step) Placeholders() (used []Explained) {
	for _, command := range s.Commands {
		for i := range command {
			if meaning, ok := command.meaningAt(i); ok && !slices.Contains(used, meaning) {
				used = append(used, meaning)
			}
		}
	}
	return used
}

// meaningAt explains word i of a command, if it is a placeholder.
func (c Command) meaningAt(i int) (Explained, bool) {
	// Unlike --out-dir, this flag doesn't say what goes into the directory.
	if c[i] == Out && i > 0 && c[i-1] == Literal("--keep-in") {
		if c.beginsWith(rescue) {
			return Explained{Name: "OUT", Means: "a new directory for logs that can't be put back, preferably on another disk"}, true
		}
		return Explained{Name: "OUT", Means: "a new directory for the old files, outside of every log dir"}, true
	}
	for _, meaning := range meanings {
		if c[i] == Placeholder(meaning.Name) {
			return meaning, true
		}
	}
	return Explained{}, false
}
