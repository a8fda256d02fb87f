// Package pasted checks that the commands in kafsck's advice can be pasted into a shell. The tests
// on generated incidents pass it everything that they make kafsck print.
package pasted

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kafsck/kafsck/cmd"
)

// advice has the keys of the JSON objects that hold commands, or sentences that may quote one.
type advice struct {
	Command, Then, Recommended, CatchUpCommand string
	Message, Why, Reason, Advice               string

	AskLeaders, Unloadable     *advice
	Choices, Claims, MoreSteps []advice
}

// Check returns the faults of all commands in the JSON lines of a run.
func Check(output []byte) error {
	var faults []error
	for line := range bytes.Lines(output) {
		if !bytes.Contains(line, []byte("kafsck ")) {
			continue
		}
		var a advice
		// Some keys have another type in other kinds of object.
		err := json.Unmarshal(line, &a)
		if _, otherType := errors.AsType[*json.UnmarshalTypeError](err); err != nil && !otherType {
			return err
		}
		faults = append(faults, a.check())
	}
	return errors.Join(faults...)
}

// quoted matches a command of kafsck within a sentence. Without quotes or a flag, it is only a name.
var quoted = regexp.MustCompile(`"(kafsck [^"]+)"|(kafsck [a-z-]+ --[^;:,.)]+)`)

func (a *advice) check() error {
	if a == nil {
		return nil
	}
	faults := []error{a.AskLeaders.check(), a.Unloadable.check()}
	for _, inner := range slices.Concat(a.Choices, a.Claims, a.MoreSteps) {
		faults = append(faults, inner.check())
	}
	lines := []string{a.Command, a.Then, a.Recommended, a.CatchUpCommand}
	for _, sentence := range []string{a.Message, a.Why, a.Reason, a.Advice} {
		for _, found := range quoted.FindAllStringSubmatch(sentence, -1) {
			lines = append(lines, found[1]+found[2])
		}
	}
	for _, line := range lines {
		for command := range strings.SplitSeq(line, " && ") {
			if err := checkOnce(Words(command)); err != nil {
				faults = append(faults, fmt.Errorf("%s: %w", command, err))
			}
		}
	}
	return errors.Join(faults...)
}

var word = regexp.MustCompile(`(?:'[^']*'|[^\s'])+`)

// Words splits a command as a POSIX shell does, if it has only single quotes.
func Words(command string) []string {
	words := word.FindAllString(command, -1)
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "'", "")
	}
	return words
}

// passed has the forms of the commands that checkCommand has accepted.
var passed sync.Map

// checkOnce is checkCommand, but skips a command that differs from an accepted one only in its paths. Parsing opens no
// path, and needs a new command tree each time.
func checkOnce(words []string) error {
	form := formOf(words)
	if _, ok := passed.Load(form); ok {
		return nil
	}
	err := checkCommand(words)
	if err == nil {
		passed.Store(form, true)
	}
	return err
}

// formOf replaces each absolute path with the place where it first occurs, so that a repeated path still shows. For
// example, "kafsck compare /a /b /a" becomes "kafsck compare /2 /3 /2".
func formOf(words []string) string {
	form := slices.Clone(words)
	for i, word := range words {
		if filepath.IsAbs(word) {
			form[i] = fmt.Sprint("/", slices.Index(words, word))
		}
	}
	return strings.Join(form, "\n")
}

// checkCommand parses a command of kafsck with the real flags. It ignores other programs.
func checkCommand(words []string) error {
	if len(words) == 0 || words[0] != "kafsck" {
		return nil
	}
	root := cmd.NewRootCommand(cmd.Streams{Out: io.Discard, Err: io.Discard})
	command, args, err := root.Find(words[1:])
	if err != nil {
		return err
	}
	command.InitDefaultHelpFlag() // cobra adds --help only when it runs a command
	if err := command.ParseFlags(args); err != nil {
		return err
	}
	flags := command.Flags()
	if flags.NArg() == 0 && !flags.Changed("config") && !flags.Changed("undo") && !flags.Changed("help") {
		return errors.New("it has no path")
	}
	given := make(map[string]bool)
	for i, arg := range args {
		flag := flags.Lookup(strings.TrimPrefix(arg, "--"))
		if flag == nil || !strings.HasPrefix(arg, "--") {
			continue
		}
		if takesValue := flag.NoOptDefVal == ""; takesValue {
			arg += " " + args[i+1]
		}
		if given[arg] {
			return fmt.Errorf("it has %s twice", arg)
		}
		given[arg] = true
	}
	// Cobra keeps each flag that has a completion in a global map, and with it the whole tree. The garbage collector
	// would scan hundreds of old trees in every cycle. This isn't deferred, because an error may refer to a flag.
	for _, c := range append(root.Commands(), root) {
		c.Flags().VisitAll(reset)
		c.PersistentFlags().VisitAll(reset)
		reset(c)
	}
	return nil
}

// reset drops everything that a value refers to.
func reset[T any](value *T) {
	var zero T
	*value = zero
}
