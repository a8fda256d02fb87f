package carve

// A batch doesn't name its partition, so the caller joins the runs that continue each other, and this file keeps track
// of the resulting groups.

// groups is a union-find structure of the runs that belong to one partition.
type groups struct {
	runs   []*run
	parent []int32 // by run number; the run that represents a group is its own parent
	cuts   []cut
}

// cut is a batch that the file system stored in two pieces, and the number of the run that it follows.
type cut struct {
	Stretch
	run int32
}

// group is a set of runs of one partition.
type group struct {
	span
	firstRun, lastRun *run // the runs with the lowest and the highest offset
	runs              []*run
	cuts              []Stretch
}

func newGroups(runs []*run) groups {
	g := groups{runs: runs, parent: make([]int32, len(runs))}
	for i := range g.parent {
		g.parent[i] = int32(i)
	}
	return g
}

// find returns the number of the run that represents the group.
func (g *groups) find(n int32) int32 {
	for g.parent[n] != n {
		g.parent[n] = g.parent[g.parent[n]]
		n = g.parent[n]
	}
	return n
}

// join merges the groups of two runs.
func (g *groups) join(a, b int32) { g.parent[g.find(b)] = g.find(a) }

// joinCut merges the groups of runs a and b, between which a batch is stored in
// two pieces: at the end of a and before b.
func (g *groups) joinCut(s *Stretch, a, b int32) {
	g.join(a, b)
	g.cuts = append(g.cuts, cut{*s, a})
}

// all lists the groups by their first run.
func (g *groups) all() (all []*group) {
	byRoot := make(map[int32]*group)
	for i, r := range g.runs {
		root := g.find(int32(i))
		current := byRoot[root]
		if current == nil {
			current = &group{span: r.span, firstRun: r, lastRun: r}
			byRoot[root] = current
			all = append(all, current)
		}
		current.runs = append(current.runs, r)
		if r.first < current.first {
			current.first = r.first
			current.firstRun = r
		}
		if r.last > current.last {
			current.last = r.last
			current.lastRun = r
		}
	}
	for _, c := range g.cuts {
		current := byRoot[g.find(c.run)]
		current.cuts = append(current.cuts, c.Stretch)
	}
	return all
}
