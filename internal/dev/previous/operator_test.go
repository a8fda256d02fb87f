//go:build linux

package previous

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/dev/terminal"
)

// line has the keys of the JSON lines that the operator reads.
type line struct {
	Type, Kind, Code, Group string
	Command, CatchUpCommand string
	Choices                 []struct{ Command string }
}

// decode skips what isn't JSON, and keys that have another type in some lines.
func decode(output []byte) (lines []line) {
	for text := range bytes.Lines(output) {
		var l line
		_ = json.Unmarshal(text, &l)
		if l.Type != "" {
			lines = append(lines, l)
		}
	}
	return lines
}

// cluster is what an operator knows about the files of a day.
type cluster struct {
	// nodes has the log dirs of each node, below the directory of the session.
	nodes map[int32][]string
	// replicas has the brokers of each partition.
	replicas map[string][]int32
	voters   []int32
	flags    []string // for status, recovery and repair
	// partition is the directory of a replica for the readers, if possible a damaged one.
	partition string
}

// operator asks about a cluster, and takes any advice.
type operator struct {
	*session
	cluster
	dice *rand.Rand
	kept []string
}

// operate looks at a cluster in three ways, and repairs it in one of them. down is the broker
// at which the operator sits, if the others are out of reach.
func (c cluster) operate(seed uint64, down int32) func(*session) {
	return func(s *session) {
		o := &operator{session: s, cluster: c, dice: rand.New(rand.NewPCG(seed, 48))}
		together := o.dirs(0)
		o.ask(slices.Concat([]string{"sanity-check"}, together)...)
		o.ask(slices.Concat([]string{"compare"}, together)...)
		o.read(o.subject(o.partition, o.dirs(down)[0]), someReadings(seed))
		o.look(together)
		o.look(o.nodes[down])
		o.bundle(down)
		running := o.withAnswers(down)
		o.look(running)
		apart := o.withDigests(down)
		o.look(apart)
		o.mend([][]string{together, running, together, apart, together, o.nodes[down]}[seed%6])
	}
}

// dirs returns the log dirs of all nodes but one.
func (o *operator) dirs(but int32) (dirs []string) {
	for node, own := range o.nodes {
		if node != but {
			dirs = append(dirs, own...)
		}
	}
	slices.Sort(dirs)
	return dirs
}

func (o *operator) on(view []string, command string) []byte {
	return o.ask(slices.Concat(strings.Fields(command), o.flags, view)...)
}

func (o *operator) look(view []string) {
	for _, command := range []string{"status", "status -f json --full --all", "repair", "repair -f json"} {
		o.on(view, command)
	}
	others := []string{"status --quick", "status -f json --quick", "repair --quick", "repair -f json --quick", "recovery", "recovery -f json"}
	o.on(view, others[o.dice.IntN(4)])
	o.on(view, others[4+o.dice.IntN(2)])
}

func (o *operator) bundle(node int32) {
	o.do(slices.Concat([]string{"report", "--out", "bundle.tar.gz"}, o.nodes[node])...)
	o.ask("status", "bundle.tar.gz")
	o.ask("status", "-f", "json", "bundle.tar.gz")
}

// withDigests returns the log dirs of a node, and the digests of the others.
func (o *operator) withDigests(here int32) []string {
	view := slices.Clone(o.nodes[here])
	for node := range int32(10) {
		if dirs := o.nodes[node]; dirs != nil && node != here {
			digest := fmt.Sprint(node, ".kfd")
			o.do(slices.Concat([]string{"scrub", "--digest", digest}, dirs)...)
			view = append(view, digest)
		}
	}
	return view
}

// withAnswers returns the log dirs of a node, and what the running cluster says without it.
// One partition in four is offline.
func (o *operator) withAnswers(down int32) []string {
	var topics []string
	for _, name := range slices.Sorted(maps.Keys(o.replicas)) {
		replicas := o.replicas[name]
		inSync := slices.DeleteFunc(slices.Clone(replicas), func(node int32) bool { return node == down })
		leader := "none"
		if len(inSync) == 0 || o.dice.IntN(4) == 0 {
			inSync = []int32{down}
		} else {
			leader = fmt.Sprint(inSync[0])
		}
		dash := strings.LastIndex(name, "-")
		topics = append(topics, fmt.Sprintf("Topic: %s Partition: %s Leader: %s Replicas: %s Isr: %s", name[:dash], name[dash+1:], leader, list(replicas), list(inSync)))
	}
	answer := terminal.WithSummaries(strings.Join(topics, "\n"))
	view := slices.Concat([]string{"--leaders", o.save("topics.txt", []string{answer})}, o.nodes[down])
	if len(o.voters) < 3 {
		return view
	}
	quorum := []string{"NodeId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status"}
	role := "Leader"
	for _, voter := range o.voters {
		if voter == down {
			quorum = append(quorum, fmt.Sprint(voter, " -1 1000001 -1 -1 Follower"))
			continue
		}
		quorum = append(quorum, fmt.Sprint(voter, " 1000000 0 4000000000000 4000000000000 ", role))
		role = "Follower"
	}
	return append(view, "--quorum", o.save("quorum.txt", quorum))
}

func list(nodes []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(nodes), "[]"), " ", ",")
}

// save writes an answer of the cluster that is newer than anything a repair will write.
func (o *operator) save(name string, lines []string) string {
	path := filepath.Join(o.dir, name)
	check(o.T, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	check(o.T, os.Chtimes(path, time.Time{}, time.UnixMilli(4000000000000)))
	return name
}

// mend follows the advice for some rounds, and then takes it all back.
func (o *operator) mend(view []string) {
	const rounds = 5
	for round := range rounds {
		advice := slices.Concat(o.on(view, "status -f json"), o.on(view, "repair -f json"))
		commands := offered(decode(advice))
		if commands == nil && round == 0 {
			commands = [][]string{slices.Concat([]string{"repair", "--apply", "--keep-in", "OUT"}, o.flags, view)}
		}
		if commands == nil {
			break
		}
		o.follow(commands[o.dice.IntN(len(commands))])
		o.on(view, "status")
	}
	for _, kept := range slices.Backward(o.kept) {
		o.do("repair", "--undo", kept)
	}
}

func (o *operator) follow(command []string) {
	if i := slices.Index(command, "OUT"); i >= 0 {
		command[i] = fmt.Sprint("out", len(o.calls))
		if command[0] == "repair" {
			o.kept = append(o.kept, command[i])
		}
	}
	o.do(append(command, "--format", []string{"text", "json"}[o.dice.IntN(2)])...)
}

var (
	writes = regexp.MustCompile(`^kafsck (repair --apply|rebuild-index|salvage) `)
	// needsMore finds the shell's operators, and placeholders other than OUT.
	needsMore = regexp.MustCompile(`[&|>;]| [A-Z][A-Z-]{3,}( |$)`)
)

// offered returns the words of the printed commands that write, and that can run as they are.
func offered(lines []line) (commands [][]string) {
	for _, l := range lines {
		printed := []string{l.Command, l.CatchUpCommand}
		for _, choice := range l.Choices {
			printed = append(printed, choice.Command)
		}
		for _, command := range printed {
			if writes.MatchString(command) && !needsMore.MatchString(command) {
				commands = append(commands, strings.Fields(strings.ReplaceAll(command, "'", ""))[1:])
			}
		}
	}
	return commands
}
