package finding

import (
	"path"
	"slices"
	"strings"
)

// Step is one thing that the explanation of a finding code advises the operator to do. Do says it in words. Command can
// be run once its placeholders, such as DIR, are replaced with paths.
type Step struct {
	Do      string
	Command string // "" if there is no single command for it

	call *Call // Command as separate words, so that a finding's paths can be filled in
}

// Call is the command of a step, word by word.
type Call struct {
	Program string
	// Subcommand is the kafsck command to run, or "" if Program isn't kafsck.
	Subcommand string
	Args       []Arg
}

// Arg is one argument of a Call. Without a Place it is the literal Text. With a Place it is a
// path: {TheDir, "partition.metadata"} stands for that file in the finding's partition directory.
type Arg struct {
	Place Place
	Text  string
}

// Place is a placeholder for a path that follows from a finding.
type Place string

// The places.
const (
	NoPlace   Place = ""
	TheFile   Place = "FILE"   // of the finding
	TheDir    Place = "DIR"    // its partition directory
	TheLogDir Place = "LOGDIR" // the log dir of that partition
)

// CallOf returns the command of a step, or nil if it has none.
func CallOf(s Step) *Call { return s.call }

// run returns a step with a command.
func run(do string, c Call) Step {
	words := []string{c.Program}
	if c.Subcommand != "" {
		words = append(words, c.Subcommand)
	}
	for _, arg := range c.Args {
		words = append(words, path.Join(string(arg.Place), arg.Text))
	}
	return Step{Do: do, Command: strings.Join(words, " "), call: &c}
}

func kafsck(subcommand string) Call { return Call{Program: "kafsck", Subcommand: subcommand} }

func program(name string) Call { return Call{Program: name} }

func (c Call) args(words ...string) Call {
	for _, word := range words {
		c = c.below(NoPlace, word)
	}
	return c
}

func (c Call) path(place Place) Call { return c.below(place, "") }

// below returns a copy of c with one more argument: the path place/name, or just name for NoPlace.
func (c Call) below(place Place, name string) Call {
	c.Args = append(slices.Clip(c.Args), Arg{place, name})
	return c
}
