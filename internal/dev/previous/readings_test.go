//go:build linux

package previous

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// This file has the calls of the commands that read logs. Words in capitals stand for the files of a day: see [session.subject].

// readers lists the modes of each command, with the inputs on which they take different paths. Both are separated by commas.
var readers = []struct{ command, modes, inputs string }{
	{"dump", ", --summary, --only-damaged", "LOGDIR, PARTITION, LOGS, CLOSED, NEWEST"},
	{"dump", "--print-data-log, --tail 3, --offset OFFSET, --from-offset OFFSET", "PARTITION, LOGS, CLOSED"},
	{"dump", "--committed, --committed --to-offset OFFSET, --skip-damaged --key 1, --from-time 1 --limit 2", "PARTITION"},
	{"dump", "--files", "CLOSED, NEWEST, INDEXES"},
	{"dump", "--max-bytes 2000", "NEWEST"},
	{"dump", "--verify-index-only, --index-sanity-check", "INDEXES"},
	{"dump", "--print-data-log --newest 2", "GROUPS, COORDINATOR, METADATA"},
	{"index", "", "LOGDIR, PARTITION, CLOSED, NEWEST, INDEXES"},
	{"index", "--simulate 1000", "PARTITION, CLOSED, NEWEST"},
	{"lookup", "--offset OFFSET, --offset 1000000, --timestamp 1, --timestamp 4000000000000", "PARTITION, CLOSED"},
	{"lookup", "--offset OFFSET --verify, --offset OFFSET --no-index", "PARTITION"},
	{"lookup", "--timestamp 4000000000000", "LOGDIR"},
	{"sanity-check", "--notes", "LOGDIR, PARTITION, LOGS, CLOSED, NEWEST, INDEXES"},
	{"sanity-check", "--depth headers, --newest 1", "LOGDIR"},
	{"rebuild-index", "", "LOGDIR, PARTITION, CLOSED, NEWEST"},
	{"rebuild-index", "--only-damaged --quick, --only-damaged --out-dir OUT, --kinds snapshot", "PARTITION"},
	{"salvage", "--out-dir OUT", "LOGDIR, PARTITION, LOGS, CLOSED, NEWEST, PARTITION --from REPLICA"},
	{"salvage", "--records OFFSET-, --records OFFSET- --committed, --records OFFSET- --out-dir OUT", "PARTITION"},
	{"groups", ", --history GROUP", "LOGDIR, GROUPS"},
	{"groups", "--at 100", "GROUPS"},
	{"cluster", ", --at 50", "LOGDIR, METADATA"},
	{"transactions", "", "LOGDIR, PARTITION, LOGS"},
	{"transactions", "--all --producers", "PARTITION"},
	{"transactions", "--coordinator", "LOGDIR, COORDINATOR, COORDINATOR --at 200"},
	{"compare", "", "LOGDIR OTHER, PARTITION REPLICA"},
	{"compare", "--misplaced", "LOGDIR"},
	{"scrub", "--bytes 1GB --state OUT, --digest OUT/digest.kfd", "LOGDIR"},
	{"usage", ", --free 100kB", "LOGDIR"},
}

// inOneFormat are the modes that have no JSON.
var inOneFormat = []string{
	"dump --hex --limit 2 NEWEST",
	"dump -f table --tail 3 PARTITION",
	"dump -f %o:%k\\n PARTITION",
	"lookup --offset OFFSET --map PARTITION",
	"groups -f csv LOGDIR",
}

// readings returns the words of all calls of the readers, in text and in JSON.
func readings() (all [][]string) {
	for _, r := range readers {
		for mode := range strings.SplitSeq(r.modes, ",") {
			for input := range strings.SplitSeq(r.inputs, ",") {
				for _, format := range []string{"text", "json"} {
					all = append(all, strings.Fields(fmt.Sprint(r.command, " -f ", format, " ", mode, " ", input)))
				}
			}
		}
	}
	for _, line := range inOneFormat {
		all = append(all, strings.Fields(line))
	}
	return all
}

// subject is what each word in capitals stands for. A word has no entry if the day lacks such files.
type subject map[string][]string

// subject describes a partition, the log dir that has it, and another broker's log dir, which may be "".
func (s *session) subject(partition, other string) subject {
	logDir := filepath.Dir(partition)
	words := subject{}
	find := func(word string, patterns ...string) {
		for _, pattern := range patterns {
			paths, err := filepath.Glob(filepath.Join(s.dir, pattern))
			check(s.T, err)
			if paths != nil {
				words[word] = append(words[word], relative(s.T, s.dir, paths)...)
			}
		}
	}
	find("LOGDIR", logDir)
	find("PARTITION", partition)
	find("LOGS", filepath.Join(partition, "*.log"))
	find("GROUPS", filepath.Join(logDir, "__consumer_offsets-0"))
	find("COORDINATOR", filepath.Join(logDir, "__transaction_state-0"))
	find("METADATA", filepath.Join(logDir, "__cluster_metadata-0"))
	if other != "" {
		find("OTHER", other)
		find("REPLICA", filepath.Join(other, filepath.Base(partition)))
	}
	if logs := words["LOGS"]; logs != nil {
		newest := logs[len(logs)-1]
		closed := logs[max(0, len(logs)-2)]
		words["NEWEST"], words["CLOSED"] = []string{newest}, []string{closed}
		find("INDEXES", raw.Beside(closed, ".*index"))
		// The last offset before the newest segment is in the closed log, or in the gap after it.
		offset := max(0, raw.BaseOf(newest)-1)
		words["OFFSET"], words["OFFSET-"] = []string{fmt.Sprint(offset)}, []string{fmt.Sprint(offset, "-")}
	}
	if groups := words["GROUPS"]; groups != nil {
		lines := decode(s.ask("groups", "-f", "json", groups[0]))
		if i := slices.IndexFunc(lines, func(l line) bool { return l.Group != "" }); i >= 0 {
			words["GROUP"] = []string{lines[i].Group}
		}
	}
	return words
}

// fill replaces the words in capitals, except for OUT. It returns nil if the day lacks one of them.
func (words subject) fill(reading []string) (args []string) {
	for _, word := range reading {
		isPlaceholder := 'A' <= word[0] && word[0] <= 'Z' && !strings.HasPrefix(word, scratch)
		switch {
		case !isPlaceholder:
			args = append(args, word)
		case words[word] == nil:
			return nil
		case word == "INDEXES" && slices.Contains(reading, "--files"):
			args = append(args, strings.Join(words[word], ","))
		default:
			args = append(args, words[word]...)
		}
	}
	return args
}

// read makes the calls for which the day has the files.
func (s *session) read(words subject, readings [][]string) {
	for _, reading := range readings {
		switch args := words.fill(reading); {
		case args == nil:
		case slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, scratch) }):
			s.try(args...)
		default:
			s.ask(args...)
		}
	}
}

// someReadings returns a few of the readings, so that all days together try each on many faults.
func someReadings(seed uint64) [][]string {
	const count = 12
	all := readings()
	rand.New(rand.NewPCG(seed, 3)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:count]
}

func TestEveryCommandIsCompared(t *testing.T) {
	// The operator and the calls of package compat run these, or they read no files of a broker.
	others := []string{"status", "recovery", "repair", "report", "rebuild-metadata", "explain", "version", "completion", "help"}
	for _, command := range cmd.NewRootCommand(cmd.Streams{}).Commands() {
		name := command.Name()
		isRead := slices.ContainsFunc(readings(), func(words []string) bool { return words[0] == name })
		if !isRead && !slices.Contains(others, name) {
			t.Errorf("add %s to the readers", name)
		}
	}
}
