package survey

import (
	"path/filepath"
	"testing"
)

func spareNames(c *Cluster) string {
	p := drawnPartition(c)
	all := flags{"lost": p.Verdict.Lost != nil, "not-compared": p.NotCompared != nil}
	for _, path := range p.Spares {
		all[filepath.Base(path)] = true
	}
	return all.String()
}

func TestWhichDirectoriesAreSpares(t *testing.T) {
	saved := func(name string) step { return together(copyDir("0/t-0", name), damage(0, 1)) }
	noID := remove("0/t-0/partition.metadata")
	elsewhere := together(noID, remove("1/t-0"), remove("1/*-checkpoint"), saved("1/t-0.bak"))
	checkExamples(t, spareNames, []example{
		{"a renamed copy", "abc", after(saved("0/t-0.bak")), "t-0.bak"},
		{"a copy with a date", "abc", after(saved("0/t-0-2024")), "t-0-2024"},
		{"without ids, that may be another topic", "abc", after(noID, saved("0/t-0-2024")), "lost"},
		{"another partition", "abc", after(saved("0/t-01.bak")), "lost"},
		{"another name", "abc", after(saved("0/old")), "lost"},
		{"another topic id", "abc", after(saved("0/t-0.bak"), withID("0/t-0.bak", otherID)), "lost"},
		{"no id, but the same log dir", "abc", after(noID, saved("0/t-0.bak")), "t-0.bak"},
		{"no id, but the same cluster", "abc a", after(elsewhere, inCluster(0, "a"), inCluster(1, "a")), "t-0.bak"},
		{"no id, and another cluster", "abc a", after(elsewhere, inCluster(0, "a"), inCluster(1, "b")), "lost"},
		{"no id, and an unknown cluster", "abc a", after(elsewhere), "lost"},
		{"a log dir without meta.properties", "abc abc", after(damage(0, 1), remove("1/meta.properties")), "t-0"},
		{"a replica that was reassigned", "abc abc", after(kraft(0, 0), record(reassignment(0)), damage(0, 1)), "t-0"},
	})
}

func TestWhenASpareIsUsed(t *testing.T) {
	saved := copyDir("0/t-0", "0/t-0.bak")
	checkExamples(t, spareNames, []example{
		{"nothing is lost", "abc", after(saved), ""},
		{"it has the same damage", "abc", after(damage(0, 1), saved), "lost"},
		{"the end of the log is unknown", "abc", after(saved, damage(0, 2), remove("0/*-checkpoint"), remove("0/t-0/*index")), "t-0.bak"},
		{"nothing shows that it hasn't diverged", "abc", after(saved, remove("0/t-0")), "lost not-compared t-0.bak"},
		{"the leader epochs show it", "abc", after(saved, remove("0/t-0/0*")), "t-0.bak"},
		{"the only replica can't diverge", "abc", after(kraft(0, 0), saved, remove("0/t-0"), remove("0/*-checkpoint")), "t-0.bak"},
	})
}
