package cmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/similar"
)

// People try flags that they know from other programs, or from kafsck's other commands. Such a
// guess is accepted if it has only one possible meaning, and only changes what is read or printed.
// Any other guess gets a hint, so that no guess makes a command write.

// synonyms are pairs of flags. A command that has only the second flag also accepts the first.
var synonyms = [][2]string{{"timestamp", "from-time"}, {"from-time", "timestamp"}, {"time", "timestamp"}, {"all", "notes"}, {"last", "tail"}}

// meantFlags are the flags that a guess may mean. The hint names those that the command has.
var meantFlags = []struct{ guesses, flags []string }{
	{writeGuesses, []string{"apply", "in-place"}},
	{[]string{"out", "out-dir", "outdir", "output-dir", "out-file", "output-file", "dest", "target", "to"}, []string{"out-dir", "out", "keep-in", "html"}},
	{[]string{"backup", "backup-dir", "keep"}, []string{"keep-in"}},
	{undoGuesses, []string{"undo"}},
	{[]string{"notes", "verbose", "v"}, []string{"notes", "all"}},
	{[]string{"offset", "from-offset", "start-offset", "start", "from"}, []string{"from-offset", "offset", "at"}},
	{[]string{"end-offset", "end", "to"}, []string{"to-offset"}},
	{[]string{"time", "since", "timestamp", "from-time"}, []string{"from-time", "timestamp", "at", "modified-since"}},
	{[]string{"until"}, []string{"to-time"}},
	{[]string{"count", "max-messages", "head", "n", "c"}, []string{"limit"}},
	{[]string{"n", "lines"}, []string{"tail"}},
	{[]string{"search", "filter"}, []string{"grep"}},
	{[]string{"payload", "data", "print-data", "values"}, []string{"print-data-log"}},
	{[]string{"deep", "thorough", "full", "fast", "quick"}, []string{"full", "quick", "depth", "deep-iteration"}},
	{[]string{"jobs", "threads", "parallel", "j"}, []string{"workers"}},
	{[]string{"server-properties", "properties", "command-config", "c"}, []string{"config"}},
	{[]string{"schema-registry", "registry"}, []string{"schemas"}},
	{[]string{"schema", "proto", "protobuf", "proto-file", "avro", "avsc", "descriptor-set"}, []string{"value-schema", "schemas"}},
	{[]string{"isolation-level", "read-committed"}, []string{"committed"}},
	{[]string{"strict", "pedantic", "werror", "warnings-as-errors"}, []string{"fail-on"}},
	{[]string{"t"}, []string{"topic"}},
	{[]string{"p"}, []string{"partition"}},
}

var (
	writeGuesses  = []string{"apply", "in-place", "inplace", "fix", "repair", "write", "execute", "force", "yes", "y"}
	undoGuesses   = []string{"undo", "revert", "rollback"}
	brokerGuesses = []string{"bootstrap-server", "bootstrap-servers", "broker-list", "brokers", "zookeeper", "b"}
	pathGuesses   = []string{"log-dir", "log-dirs", "data-dir", "dir", "directory", "path", "file", "files"}
	dryRunGuesses = []string{"dry-run", "dryrun", "dry", "n", "plan", "check", "noop"}
	// needlessGuesses are flags of other tools for things that kafsck does by default.
	needlessGuesses = []string{"describe", "list", "all-groups", "all-topics", "from-beginning", "recursive", "r", "R"}
)

// writingFlags make a command write files.
var writingFlags = []string{"apply", "undo", "in-place", "out-dir", "html"}

// alwaysWriting are the commands that have no dry run, with what comes closest to one.
var alwaysWriting = map[string]string{
	"salvage": "it never changes its source, and kafsck sanity-check shows the damage",
	"scrub":   "it never changes a log dir, and kafsck sanity-check writes nothing at all",
	"report":  "it writes only the bundle",
}

// synonym declares a hidden flag that sets another one. A name such as "output,o" includes a short form.
func (f *flagSet) synonym(name, of string) *flagValue {
	v := f.add(name, "the same as --"+of, "synonym", func(value string) (string, error) {
		return "", setFlag(f.set.Lookup(of), value)
	})
	v.flag.Hidden, v.flag.NoOptDefVal = true, f.set.Lookup(of).NoOptDefVal
	return v.repeatable() // the other flag keeps track of whether it was given twice
}

// shortcut declares a hidden switch that gives another flag a value.
func (f *flagSet) shortcut(name, of, value string) {
	f.set.BoolFunc(name, fmt.Sprintf("the same as --%s %s", of, value), func(typed string) error {
		on, err := strconv.ParseBool(typed)
		if !on {
			return err
		}
		return setFlag(f.set.Lookup(of), value)
	})
	f.set.Lookup(name).Hidden = true
}

func setFlag(flag *pflag.Flag, value string) error {
	flag.Changed = true
	return flag.Value.Set(value)
}

// declareCommonGuesses declares the guesses that work in all commands.
func (f *flagSet) declareCommonGuesses() {
	f.synonym("output,o", "format")
	f.shortcut("json", "format", "json")
	f.shortcut("no-color", "color", "never")
}

// declareGuesses declares the guesses that work in this command, after its own flags.
func (r *request) declareGuesses() {
	for _, names := range synonyms {
		if r.set.Lookup(names[0]) == nil && isListed(r.set.Lookup(names[1])) {
			r.synonym(names[0], names[1])
		}
	}
	if _, writes := alwaysWriting[r.command.Name()]; !writes {
		r.bool(&r.dryRun, "dry-run", "write nothing, which is the default")
		r.set.Lookup("dry-run").Hidden = true
	}
}

// isListed reports whether a flag exists, and the help shows it.
func isListed(flag *pflag.Flag) bool { return flag != nil && !flag.Hidden }

// checkDryRun refuses --dry-run together with a flag that writes.
func (r *request) checkDryRun() error {
	if i := slices.IndexFunc(writingFlags, r.changed); r.dryRun && i >= 0 {
		return fmt.Errorf("--dry-run contradicts --%s, which changes files immediately. Use only one of the two", writingFlags[i])
	}
	return nil
}

// flagHint returns what to append to the error about an unknown flag.
func flagHint(cmd *cobra.Command, name string) string {
	var meant []string
	for _, m := range meantFlags {
		for _, flag := range m.flags {
			if slices.Contains(m.guesses, name) && isListed(cmd.Flags().Lookup(flag)) {
				meant = append(meant, "--"+flag)
			}
		}
	}
	owners := commandsWithFlag(cmd.Root(), name)
	switch {
	case len(meant) > 0:
		return similar.Question(meant, "")
	case !cmd.HasParent() && len(owners) == 1:
		return fmt.Sprintf("; it is a flag of kafsck %s", owners[0])
	case slices.Contains(undoGuesses, name) && isListed(cmd.Flags().Lookup("in-place")):
		return "; to go back, rename each NAME.bak-TIME to NAME while the broker is stopped"
	case slices.Contains(dryRunGuesses, name):
		return dryRunHint(cmd)
	case slices.Contains(writeGuesses, name):
		return fmt.Sprintf("; %s changes no log dir: %s", cmd.Name(), howToWrite(cmd))
	case slices.Contains(needlessGuesses, name):
		return "; leave it out, kafsck does that by default"
	case slices.Contains(brokerGuesses, name):
		return "; kafsck connects to no broker: give the broker's log dir as a PATH"
	case slices.Contains(pathGuesses, name):
		return "; give the PATH without a flag"
	case name == "html" && slices.Contains(formatsOf(cmd), "html"):
		return "; use --format html > FILE"
	case slices.Contains(formatsOf(cmd), name):
		return "; did you mean --format " + name + "?"
	}
	if overriding := flagsForSettingIn(cmd, name); len(overriding) > 0 {
		return similar.Question(overriding, "")
	}
	otherwise := similar.Question(flagsNamedIn(cmd, name), helpHint(cmd))
	if len(owners) > 0 && len(owners) <= 3 {
		otherwise = "; it is a flag of kafsck " + text.List(owners, "and")
	}
	return similar.Question(similarFlags(cmd, name), otherwise)
}

// dryRunHint returns the hint for an unknown flag that is meant to prevent writing.
func dryRunHint(cmd *cobra.Command) string {
	if instead := alwaysWriting[cmd.Name()]; instead != "" {
		return fmt.Sprintf("; %s has no dry run, but %s", cmd.Name(), instead)
	}
	for _, flag := range []string{"apply", "in-place"} {
		if isListed(cmd.Flags().Lookup(flag)) {
			return fmt.Sprintf("; leave it out: without --%s, %s is a dry run", flag, cmd.Name())
		}
	}
	return helpHint(cmd)
}

// howToWrite says how the result of a command that changes no log dir takes effect.
func howToWrite(cmd *cobra.Command) string {
	switch {
	case isListed(cmd.Flags().Lookup("out-dir")):
		return "it writes to --out-dir DIR, and kafsck repair works in place"
	case isListed(cmd.Flags().Lookup("free")):
		return "--free prints a script for you to read and run"
	}
	return "kafsck repair plans the changes"
}

func similarFlags(cmd *cobra.Command, name string) (near []string) {
	if len(name) == 1 {
		return nil // a single letter would match too many flags
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !negates(name, f.Name) {
			names = append(names, f.Name)
		}
	})
	for _, found := range similar.To(name, names) {
		near = append(near, "--"+found)
	}
	return near
}

// flagsForSettingIn returns the flags whose Kafka setting a guess contains, as --log.index.interval.bytes does.
func flagsForSettingIn(cmd *cobra.Command, guess string) (found []string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if v, ok := f.Value.(*flagValue); ok && isListed(f) && v.setting != "" && containsName(guess, v.setting) {
			found = append(found, "--"+f.Name)
		}
	})
	return found
}

// flagsNamedIn returns the flags whose name a guess contains, as --index-interval does. The longest name comes first.
func flagsNamedIn(cmd *cobra.Command, guess string) (found []string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if isListed(f) && containsName(guess, f.Name) && !negates(guess, f.Name) {
			found = append(found, "--"+f.Name)
		}
	})
	slices.SortStableFunc(found, func(a, b string) int { return len(b) - len(a) })
	return found
}

// containsName reports whether a guess has the words of a name, whatever separates them. A short name must be a whole
// word of the guess, because --at is also a part of --data.
func containsName(guess, name string) bool {
	const longestShortName = 4
	wordsOf := func(s string) []string {
		return strings.FieldsFunc(strings.ToLower(s), func(r rune) bool { return strings.ContainsRune("-._", r) })
	}
	if len(name) <= longestShortName {
		return slices.Contains(wordsOf(guess), name)
	}
	return strings.Contains(strings.Join(wordsOf(guess), ""), strings.Join(wordsOf(name), ""))
}

// negates reports whether a guess asks for the opposite of a flag, as --no-apply and --read-uncommitted do.
func negates(guess, name string) bool {
	negations := []string{"no", "not", "non", "un", "dont", "exclude", "without", "skip", "disable"}
	return slices.ContainsFunc(negations, func(negation string) bool { return containsName(guess, negation+"-"+name) })
}

func commandsWithFlag(root *cobra.Command, flag string) (names []string) {
	for _, c := range root.Commands() {
		if isListed(c.Flags().Lookup(flag)) {
			names = append(names, c.Name())
		}
	}
	return names
}

// formatsOf returns the values of a command's --format.
func formatsOf(cmd *cobra.Command) []string {
	format := cmd.Flag("format").Value.(*flagValue)
	names, _ := format.complete(cmd, nil, "")
	return names
}

// formatHint returns what to append to the error about a format that a command doesn't have.
func (r *request) formatHint() string {
	if r.format == "html" && r.set.Lookup("html") != nil {
		return "; for a page, use --html FILE"
	}
	for _, flag := range []string{"out-dir", "out"} {
		if r.changed("output") && r.set.Lookup(flag) != nil {
			return "; -o is the format, and --" + flag + " says where to write"
		}
	}
	return ""
}

// argsOf returns the arguments of a process. If it was started under the name of Kafka's tool, for
// example through a link kafka-dump-log.sh, they become a dump command line.
func argsOf(process []string) []string {
	name := filepath.Base(process[0])
	if strings.TrimSuffix(name, filepath.Ext(name)) == "kafka-dump-log" {
		return append([]string{"dump"}, process[1:]...)
	}
	return process[1:]
}
