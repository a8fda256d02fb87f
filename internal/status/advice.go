package status

import (
	"fmt"
	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/statefile"
	"path/filepath"
	"slices"
)

// Advise sets the advice for each problem, and the next step.
func (s *Report) Advise() {
	for _, p := range s.Problems {
		a := plainAdvice{None, "correct it", [][]string{{"kafsck", "explain", string(p.Code)}}}
		switch r := p.Replica; {
		case p.Harmless:
			a = plainAdvice{Start, "the broker repairs it", nil}
		case r != nil:
			a = p.advise(slices.DeleteFunc(slices.Clone(s.replicas[r.key()]), func(o *Replica) bool { return o == r || o.Name.Marker != r.Name.Marker }))
		case p.Code == finding.FileName, p.Code == finding.CheckpointMalformed:
			a = plainAdvice{None, "move it away", away(p.Path)}
		}
		p.Advice = Advice{a.Action, a.Why, stepOf(a.Why, a.Commands)}
		if s.Next.IsZero() && len(a.Commands) > 0 {
			s.Next = p.Step
		}
	}
	if s.Decide(); s.Start == Yes {
		s.equal()
	}
}

func stepOf(why string, commands [][]string) advice.Step {
	step := advice.Do(why)
	for _, words := range commands {
		var c advice.Command
		for _, w := range words {
			switch {
			case w == Out:
				c = c.With(advice.Out)
			case filepath.IsAbs(w):
				c = c.Paths(w)
			default:
				c = c.Args(w)
			}
		}
		step.Commands = append(step.Commands, c)
	}
	return step
}

// Out is the placeholder for a destination in commands.
const Out = "OUT"

// plainAdvice is an action, with the reason and the commands.
type plainAdvice struct {
	Action Action
	// Why is a short reason for the action.
	Why string
	// Commands are the words of the commands to run, in order, with absolute paths.
	// It is empty if the action needs no command.
	Commands [][]string
}

// advise decides what to do about a problem. peers are the available replicas of
// the partition in other log dirs.
//
// The state of the replicas after a start was tested with real clusters:
//
//	only the other one was in sync    it leads; what the start truncates here is fetched
//	                                  again, any other damage and every gap remains
//	both were in sync and crashed     the last one to register leads, and the other
//	                                  truncates its log
func (p *Problem) advise(peers []*Replica) plainAdvice {
	dir := absolute(p.Path)
	r := p.Replica
	switch p.Code {
	case finding.OwnerMismatch:
		owner := r.Dir.Says.Owner()
		return plainAdvice{Chown, "give the files to the broker's user", [][]string{{"chown", "-R", fmt.Sprintf("%d:%d", owner.UID, owner.GID), dir}}}
	case finding.SnapshotMissing:
		return plainAdvice{RebuildIndex, "rebuild the snapshots", [][]string{{"kafsck", "rebuild-index", "--kinds", "snapshot", "--in-place", dir}}}
	case finding.PartitionDelete:
		return plainAdvice{Save, "the start deletes it", salvage(dir)}
	case finding.TopicIDMismatch:
		return plainAdvice{Restore, "move it away: it has the id of another topic", away(dir)}
	case finding.PartitionStray:
		if c := r.Dir.Says.Cluster; c != nil && len(c.Topics) == 0 {
			return plainAdvice{RebuildMetadata, "restore the cluster's metadata", rebuildMetadata(dirsOf(r, peers)...)}
		}
		return plainAdvice{Save, "the start renames it", salvage(dir)}
	}
	switch {
	case p.Code == finding.PartitionDuplicate:
		return p.oneOfTwo(peers)
	case r.Name.IsMetadata():
		return plainAdvice{RebuildMetadata, "restore the cluster's metadata", rebuildMetadata(dirsOf(r, peers)...)}
	case p.Code.Area() == finding.AreaIndex:
		why := "rebuild its indexes, or lookups go wrong"
		if p.Lost {
			why = "rebuild its indexes, or its log ends too early"
		}
		return plainAdvice{RebuildIndex, why, [][]string{{"kafsck", "rebuild-index", "--in-place", dir}}}
	}
	return p.byCopies(peers)
}

// oneOfTwo moves the smaller copy away if a broker has a partition twice.
func (p *Problem) oneOfTwo(peers []*Replica) plainAdvice {
	advice := plainAdvice{Restore, "move away the copy with less", nil}
	for _, r := range peers {
		if r.Dir.Says.Node() != p.Replica.Dir.Says.Node() || r.Account == nil || p.Replica.Account == nil {
			continue
		}
		less := p.Replica
		if r.Account.End < less.Account.End {
			less = r
		}
		advice.Commands = away(less.Path)
	}
	return advice
}

// byCopies decides about records that are damaged or missing in this replica.
func (p *Problem) byCopies(peers []*Replica) plainAdvice {
	node := p.Replica.Dir.Says.Node()
	inSync := slices.DeleteFunc(slices.Clone(p.Copies.InSync), func(n int32) bool { return n == node })
	bad := func(r *Replica) bool { return r.worst != nil && r.worst.Severity == finding.Error }
	others := slices.DeleteFunc(slices.Clone(inSync), func(n int32) bool {
		return slices.ContainsFunc(peers, func(r *Replica) bool { return r.Dir.Says.Node() == n && bad(r) })
	})
	if len(others) == 0 {
		for _, r := range peers {
			if !bad(r) && p.isWholeIn(r) {
				p.Holder = r.Dir.Says.Node()
				return plainAdvice{Restore, fmt.Sprintf("replace it: broker %d has it all", p.Holder), p.Replica.replaceBy(r)}
			}
		}
		var from []string
		for _, r := range peers {
			from = append(from, absolute(r.Path))
		}
		why := "no other copy is known"
		switch {
		case len(inSync) > 0:
			why = "the other copies are damaged too"
		case len(from) > 0 || len(p.Copies.Others) > 0:
			why = "only this copy was in sync"
		}
		if p.Replica.Partition == nil || !slices.ContainsFunc(p.Replica.Findings, func(f *finding.Finding) bool { return IsProblem(f) && f.Code != finding.RecordsMissing }) && len(from) == 0 { // nothing to salvage
			return plainAdvice{Restore, "restore a backup: " + why, nil}
		}
		return plainAdvice{Save, why, p.Replica.salvageInto(from)}
	}
	p.Holder = others[0]
	alone := len(p.Copies.InSync) == 1
	if alone && p.Cut {
		return plainAdvice{Start, fmt.Sprintf("broker %d has it all", p.Holder), nil}
	}
	why := fmt.Sprintf("replace it: broker %d has it all", p.Holder)
	for _, r := range peers {
		if slices.Contains(others, r.Dir.Says.Node()) {
			return plainAdvice{Restore, why, p.Replica.replaceBy(r)}
		}
	}
	if alone && p.Replica.Partition != nil {
		// If the directory is gone, the whole partition is fetched again.
		return plainAdvice{Restore, why, away(p.Path)}
	}
	return plainAdvice{Restore, why, nil}
}

// isWholeIn reports whether another replica has all records of this one, and those
// that are missing here.
func (p *Problem) isWholeIn(r *Replica) bool {
	own := p.Replica.Account
	return own != nil && r.Account != nil && r.Account.End > p.LastOffset && r.Account.End >= own.End && p.Replica.TruncatedTo(r) >= own.End
}

// replaceBy returns commands that replace this replica by a copy of another one,
// and keep the old directory elsewhere.
func (r *Replica) replaceBy(o *Replica) [][]string {
	from, to := absolute(o.Path), absolute(r.Path)
	commands := [][]string{{"cp", "-Rp", from, to}}
	if r.Partition != nil {
		// Complete the copy before changing anything else. If copying is
		// interrupted, the broker treats a directory with such a name as one being
		// deleted.
		fresh := to + ".00000000000000000000000000000000-delete"
		commands = slices.Concat([][]string{{"cp", "-Rp", from, fresh}}, away(to), [][]string{{"mv", fresh, to}})
	}
	if have, want := o.Dir.Says.Owner(), r.Dir.Says.Owner(); want.Known && (have.UID != want.UID || have.GID != want.GID) {
		commands = append(commands, []string{"chown", "-R", fmt.Sprintf("%d:%d", want.UID, want.GID), to})
	}
	return commands
}

// away returns commands that move something out of the log dir. Out becomes a
// directory: otherwise the next file moved there would replace this one.
func away(path string) [][]string {
	return [][]string{{"mkdir", "-p", Out}, {"mv", absolute(path), Out}}
}

func salvage(dir string, flags ...string) [][]string {
	return [][]string{slices.Concat([]string{"kafsck", "salvage", dir}, flags, []string{"--out-dir", Out})}
}

// salvageInto returns a command that salvages this replica together with others. If
// the topic's id is known, the result can replace this replica in its log dir, as in
// docs/incidents.md.
func (r *Replica) salvageInto(from []string) [][]string {
	var flags []string
	for _, f := range from {
		flags = append(flags, "--from", f)
	}
	if r.Dir.Says.Meta != nil && r.Account.ID != statefile.ZeroUUID {
		flags = append(flags, "--heal", "--for", absolute(r.Dir.Path))
	}
	return salvage(absolute(r.Path), flags...)
}

func rebuildMetadata(dirs ...*LogDir) [][]string {
	command := []string{"kafsck", "rebuild-metadata"}
	for _, d := range dirs {
		command = append(command, absolute(d.Path))
	}
	return [][]string{append(command, "--out-dir", Out)}
}

// dirsOf returns the log dirs of a replica and its peers, which may have better
// copies of the metadata log.
func dirsOf(r *Replica, peers []*Replica) []*LogDir {
	dirs := []*LogDir{r.Dir}
	for _, o := range peers {
		dirs = append(dirs, o.Dir)
	}
	return dirs
}

// absolute returns a path that works from any directory.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}
