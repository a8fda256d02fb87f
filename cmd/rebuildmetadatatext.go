package cmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/metadata"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// mostShown is how many partitions the text lists; the table has them all.
const mostShown = 20

func metadataText(e *emitter, p *metadata.Plan) {
	w := columns{emitter: e}
	topics, partitions := p.Count()
	w.line("cluster %s: %s with %s", quoted(p.ClusterID), counted(int64(topics), "topic"), counted(int64(partitions), "partition"))
	if p.Base == nil {
		w.line("no usable copy of the metadata log is left: it is made from the log dirs")
	}
	w.section("copies of the metadata log", "path", "epoch", "offset", "last write", "")
	for _, c := range p.Copies {
		w.row(c.Path, strconv.Itoa(int(c.LastEpoch)), strconv.FormatInt(c.LastOffset, 10), clockText(c.LastTimestamp), copyText(p, c))
	}
	w.section("topics that the copy doesn't know", "topic", "partitions")
	for _, t := range p.Topics {
		if t.Added && p.Base != nil {
			w.row(t.Name, strconv.Itoa(len(t.Partitions)))
		}
	}
	more, elsewhere := 0, 0
	w.section("partitions whose replicas differ", "partition", "leader", "log end", "other replicas")
	for _, t := range p.Topics {
		for i := range t.Partitions {
			state := &t.Partitions[i]
			if len(state.Held) > 0 && state.LeaderReplica() == nil {
				elsewhere++
			} else if row := differing(&t, state); row != nil && len(w.rows) <= mostShown {
				w.row(row...)
			} else if row != nil {
				more++
			}
		}
	}
	w.endBlock()
	if more > 0 {
		w.line("  and %d more: --format table lists all", more)
	}
	if elsewhere > 0 {
		w.line("\n%s of brokers whose log dirs you didn't give: they stay as the copy has them", counted(int64(elsewhere), "partition"))
	}
	metadataLosses(w, p)
}

// copyText describes what a copy can be used for.
func copyText(p *metadata.Plan, c *metadata.Copy) string {
	switch {
	case c == p.Base:
		return "used: the newest intact one"
	case len(c.Damage) > 0:
		return "damaged"
	case p.Base == nil || !c.SameHistory(p.Base):
		return "a new log, doesn't know the topics"
	case c.LastEpoch == p.Base.LastEpoch && c.LastOffset == p.Base.LastOffset:
		return "the same"
	}
	return "older"
}

// differing returns the row of a partition that needs attention, or nil.
func differing(t *metadata.Topic, p *metadata.Partition) []string {
	name := t.Name + "-" + strconv.Itoa(int(p.Number))
	if len(p.Held) == 0 {
		if !p.Written {
			return nil
		}
		return []string{name, nodeText(p.Leads()), "0", "comes back empty: no log dir here has it"}
	}
	leader := p.LeaderReplica()
	var others []string
	for _, r := range p.Held {
		switch {
		case r == leader || r.Loads && r.LogEnd == leader.LogEnd && r.Epoch == leader.Epoch:
		case !r.Loads:
			others = append(others, fmt.Sprintf("%d: its broker can't load it", r.Node))
		case r.LogEnd > leader.LogEnd:
			others = append(others, fmt.Sprintf("%d: %d, is truncated (older leader epoch %d)", r.Node, r.LogEnd, r.Epoch))
		default:
			others = append(others, fmt.Sprintf("%d: %d, fetches the rest", r.Node, r.LogEnd))
		}
	}
	if others == nil && leader.Loads {
		return nil
	}
	end := strconv.FormatInt(leader.LogEnd, 10)
	if !leader.Loads {
		end = "can't be loaded"
	}
	return []string{name, nodeText(leader.Node), end, strings.Join(others, "; ")}
}

func nodeText(node int32) string {
	if node < 0 {
		return "none"
	}
	return strconv.Itoa(int(node))
}

// metadataLosses lists what can't be restored.
func metadataLosses(w columns, p *metadata.Plan) {
	w.section("directories without a usable partition.metadata: no cluster takes them; use salvage --for", "path")
	for _, path := range p.Nameless {
		w.row(path)
	}
	w.section("topics that can't come back, as another one has their name", "topic", "id", "directories")
	for _, c := range p.Conflicts {
		w.row(c.Name, c.ID.String(), strings.Join(c.Paths, " "))
	}
	w.endBlock()
	switch {
	case p.Base == nil:
		w.line("\nlost: configs, ACLs, quotas and SCRAM credentials. No topic deletes anything until\nyou set its retention again (retention.ms and retention.bytes are -1).")
	case len(p.Missing()) > 0:
		w.line("\nlost: the configs of the added topics. They delete nothing until you set their\nretention again (retention.ms and retention.bytes are -1).")
	}
}

// metadataRows returns the rows of all partitions.
func metadataRows(p *metadata.Plan) [][]string {
	var rows [][]string
	for _, t := range p.Topics {
		for i := range t.Partitions {
			s := &t.Partitions[i]
			ends := make([]string, 0, len(s.Held))
			for _, r := range s.Held {
				ends = append(ends, fmt.Sprintf("%d:%d", r.Node, r.LogEnd))
			}
			rows = append(rows, []string{
				t.Name + "-" + strconv.Itoa(int(s.Number)), nodeText(s.Leads()), strconv.Itoa(int(s.LeaderEpoch)),
				idList(s.Replicas), idList(s.InSync()), strings.Join(ends, " "),
			})
		}
	}
	return rows
}

// metadataSteps returns the commands that put the metadata into the local log dirs
// while all nodes are stopped. Files that they replace are kept in outDir.
func metadataSteps(p *metadata.Plan, outDir string) []string {
	var steps []string
	step := func(command, from, to string) {
		steps = append(steps, command+" "+shell.Path(absolute(from))+" "+shell.Path(absolute(to)))
	}
	for _, r := range p.Renames {
		for _, c := range p.Conflicts {
			if slices.Contains(c.Paths, r.To) {
				step("mv", r.To, filepath.Join(outDir, filepath.Base(r.To)+"."+c.ID.String()))
			}
		}
		step("mv", r.From, r.To)
	}
	logs := map[int32]string{} // the log dir with the metadata log of each node
	for _, d := range p.Dirs {
		if d.Log != "" && d.Node >= 0 {
			step("mv", d.Log, filepath.Join(outDir, fmt.Sprintf("replaced-%d", d.Node)))
		}
		if logs[d.Node] == "" || d.Log != "" {
			logs[d.Node] = d.Path
		}
	}
	for _, node := range p.Controllers() {
		if dir := logs[node]; dir != "" {
			step("cp -a", filepath.Join(outDir, p.Name()), dir)
		}
	}
	return steps
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// metadataNext prints where to put the result.
func metadataNext(e *emitter, p *metadata.Plan, outDir string) {
	name, place := p.Name(), "in its metadata.log.dir (without that setting, the first of its log.dirs)"
	e.line("\nwritten: %s", quoted(filepath.Join(outDir, name)))
	e.line("\nKeep all nodes stopped until")
	controllers := "every controller has"
	if nodes := p.Controllers(); len(nodes) > 0 {
		controllers = "every controller (" + idList(nodes) + ") has"
	}
	e.line("  - %s this %s\n    %s", controllers, name, place)
	if name == metadata.Directory {
		e.line("  - no other node has a %s: they fetch the new one", name)
	} else {
		e.line("  - no node has a %s", metadata.Directory)
	}
	e.line("  - a controller with a new disk has a meta.properties beside it, with the lines\n    version=1, cluster.id=%s, node.id=ITS ID%s", quoted(p.ClusterID), voterDirs(p))
	if steps := metadataSteps(p, outDir); len(steps) > 0 {
		e.line("\nnext: for the log dirs that you gave:")
		for _, step := range steps {
			e.line("  %s", quoted(step))
		}
	}
	if p.Base != nil {
		return
	}
	e.line("\nThe new log doesn't know the members of the quorum. Set controller.quorum.voters in the\nconfiguration of all nodes, also where controller.quorum.bootstrap.servers was enough.")
	if raise := metadataRaise(p); raise != nil {
		e.line("\nWhen all nodes run, switch on the features that their release has. After that,\ncontroller.quorum.bootstrap.servers is enough again:\n  %s", raise[0])
	}
}

// metadataRaise returns the commands that raise metadata.version and all features
// of the release in the running cluster, as far as one name covers them.
func metadataRaise(p *metadata.Plan) []string {
	if p.Base != nil || p.Release().Before(4) {
		return nil
	}
	return []string{"kafka-features.sh --bootstrap-server HOST:PORT upgrade --release-version " + p.Release().Name()}
}

// voterDirs describes which directory.id a dynamic quorum expects of its members.
func voterDirs(p *metadata.Plan) string {
	if p.Base == nil {
		return ""
	}
	var ids []string
	for _, v := range p.Base.Voters {
		if v.DirectoryID != (cluster.UUID{}) {
			ids = append(ids, fmt.Sprintf("%s for %d", v.DirectoryID, v.ID))
		}
	}
	if ids == nil {
		return ""
	}
	return "\n    and the directory.id by which the quorum knows it: " + strings.Join(ids, ", ")
}
