package advice

import (
	"slices"
)

// Explained is a placeholder of a step, and what the operator puts in its place.
type Explained struct{ Name, Means string }

var meanings = []Explained{
	{Name: "OUT", Means: "a new directory outside of every log dir"},
	{Name: "HOST:PORT", Means: "the address of a running broker"},
	{Name: "ZOOKEEPER-CONNECT", Means: "the broker's zookeeper.connect"},
	{Name: "BACKUP", Means: "a directory that has copies of the partition directories"},
	{Name: "FETCHED", Means: "a new directory for the copies"},
	{Name: "SAVED", Means: "a new directory for the unused replicas, outside of every log dir"},
	{Name: "OLD-DIRECTORY-ID", Means: "the DirectoryId of this node's Follower row in the output of the first command"},
	{Name: "MACHINE", Means: "the host of the other broker or controller"},
	{Name: "FILE", Means: "the name of a new file"},
	{Name: "LOGDIR", Means: "that broker's log dirs"},
	{Name: "USER", Means: "the user that the broker runs as"},
}

// Placeholders returns the placeholders in the commands of a step, in the order of their first use.
func (s Step) Placeholders() (used []Explained) {
	for _, command := range s.Commands {
		for _, word := range command {
			i := slices.IndexFunc(meanings, func(m Explained) bool { return word == Placeholder(m.Name) })
			if i >= 0 && !slices.Contains(used, meanings[i]) {
				used = append(used, meanings[i])
			}
		}
	}
	return used
}
