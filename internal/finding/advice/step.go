package advice

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding/advice/shell"
)

// Step is one thing to do. The zero Step is no advice.
type Step struct {
	// Instruction says what to do, such as "rebuild its indexes".
	Instruction string
	// Commands run in order, each only if the one before succeeded. There may be none.
	Commands []Command
	// Why is a statement that explains the step, or "": "no partition is assigned to this broker".
	// It is printed as a sentence before the instruction, and never after "next:".
	Why string
	// StopBrokerFirst is set if the broker must be stopped first, which the printer adds to the instruction.
	StopBrokerFirst bool
	// SeveralBrokers is set if the commands change the log dirs of more than one broker, so all must be stopped.
	SeveralBrokers bool
	// ReadOnly is set if the files are read-only, so that the step says how to get writable ones instead of
	// changing them.
	ReadOnly bool
	// InQuestion is set if the step also appears in a [Question], which tells the operator how to ask the running
	// cluster for its partition leaders. Output that prints the Question omits the step, to avoid repeating it.
	InQuestion bool
	// Safer are alternatives that lose less, but need something that the operator may not have, such as a backup.
	// They are printed above the step, because people work through a screen from the top.
	Safer []Step
	// More are alternatives, and commands that show more. They are printed below the step, and
	// are no part of its Line.
	More []Step
	// IsChoice is set on an alternative in More that only applies if the step itself doesn't. The output marks such choices
	// with letters, as it does with the Safer ones.
	IsChoice bool
	// About are the partitions that the step and its choices deal with, if its words don't name them.
	About []string
	// IsUsualCase is set on an alternative in More that applies to most operators, so that it is printed first.
	IsUsualCase bool
	// IsReminder is set on a step in More that only says to check again, such as the step that WithRecheck adds. It is printed last.
	IsReminder bool
	// Later are the steps for other problems, which remain to be done after this one. The output numbers them.
	Later []Step
	// Purpose identifies a step that has no commands. It is the zero value if the step isn't for a problem or a decision.
	Purpose Purpose
}

// Purpose is the same for two steps that deal with one kind of fault in one way, whatever their words and paths are.
type Purpose struct {
	Action Action
	// Decision is the kind of the operator's decision, and Fault the code of the finding. Either may be "".
	Decision, Fault string
}

// Command is a program and its arguments.
type Command []Word

// Word is one argument of a command.
type Word struct {
	text   string // is quoted for the shell if necessary
	isPath bool
	syntax string // is appended without quotes: a shell operator, a wildcard or a placeholder
	// givesUp is the zero Loss, except in the words that loss.go makes.
	givesUp Loss
}

// Out stands for a new directory that the operator chooses.
var Out = Placeholder("OUT")

// InOut returns a word that names a file in Out.
func InOut(name string) Word { return Word{syntax: Out.syntax + "/" + shell.Word(name)} }

// pipe connects two programs within a Command.
var pipe = Word{syntax: "|"}

// redirectTo sends the output of a Command to the file that follows.
var redirectTo = Word{syntax: ">"}

// and runs the program that follows within a Command, if the one before succeeded.
var and = Word{syntax: "&&"}

// orRefuse follows a check within a Command. If the check fails, the command prints the refusal and fails too.
func orRefuse(refusal string) Word {
	return Word{syntax: "|| { " + Run("echo", refusal).Line() + " >&2; false; }"}
}

// Literal returns a word that reaches the program as it is.
func Literal(s string) Word { return Word{text: s} }

// Placeholder returns a word in capitals that the operator replaces.
func Placeholder(name string) Word { return Word{syntax: name} }

// Path returns a word that names a file, from any working directory. Standard input can't be read again, so the operator
// must name a file in the place of "-".
func Path(path string) Word {
	if path == "-" {
		return Placeholder("FILE")
	}
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	return Word{text: path, isPath: true}
}

// AnyExtension returns the shell pattern stem.*, for all files of a segment.
func AnyExtension(stem string) Word {
	w := Path(stem)
	w.syntax = ".*"
	return w
}

// Run returns a command of literal words. Other packages may only use it for flags, and for programs that write nothing.
func Run(words ...string) Command { return Command{}.Args(words...) }

// Kafsck returns a command of this program.
func Kafsck(words ...string) Command { return Run("kafsck").Args(words...) }

// With returns a copy of c with more words.
func (c Command) With(words ...Word) Command { return append(c[:len(c):len(c)], words...) }

// Args returns a copy of c with more literal words.
func (c Command) Args(words ...string) Command { return c.withEach(words, Literal) }

// Paths returns a copy of c with more paths.
func (c Command) Paths(paths ...string) Command { return c.withEach(paths, Path) }

func (c Command) withEach(texts []string, word func(string) Word) Command {
	c = slices.Clip(c)
	for _, s := range texts {
		c = append(c, word(s))
	}
	return c
}

// Flag returns a copy of c with a flag whose value may begin with a dash.
func (c Command) Flag(name, value string) Command {
	if strings.HasPrefix(value, "-") {
		return c.Args(name + "=" + value)
	}
	return c.Args(name, value)
}

// HasFlag reports whether one of the commands of a step has a flag.
func (s Step) HasFlag(name string) bool {
	return slices.ContainsFunc(s.Commands, func(c Command) bool { return slices.Contains(c, Literal(name)) })
}

// Quoted returns the words as a shell needs them. A path at or below one of the given
// paths is spelled as the user typed that one; all others are absolute.
func (c Command) Quoted(given ...string) []string {
	absolute := Command{}.Paths(given...)
	words := make([]string, len(c))
	for i, w := range c {
		switch {
		case w.isPath:
			words[i] = shell.Path(asGiven(w.text, given, absolute))
		case w.text != "", w.syntax == "":
			words[i] = shell.Word(w.text)
		}
		words[i] += w.syntax
	}
	return words
}

// asGiven returns an absolute path as the user would have typed it. absolute has the absolute form of each given
// path. If "data" was given in /srv, then /srv/data/orders-0 becomes data/orders-0.
func asGiven(path string, given []string, absolute []Word) string {
	for i, abs := range absolute {
		if rest, below := strings.CutPrefix(path, abs.text); below && (rest == "" || rest[0] == filepath.Separator) {
			return filepath.Clean(given[i]) + rest
		}
	}
	return path
}

// Line returns the command as one line for a shell; see Quoted.
func (c Command) Line(given ...string) string { return strings.Join(c.Quoted(given...), " ") }

// Line returns all commands as one line for a shell, or "" if there are none; see
// Command.Quoted.
func (s Step) Line(given ...string) string {
	lines := make([]string, len(s.Commands))
	for i, c := range s.Commands {
		lines[i] = c.Line(given...)
	}
	return strings.Join(lines, " && ")
}

// IsZero reports whether the step advises nothing.
func (s Step) IsZero() bool { return s.Instruction == "" && len(s.Commands) == 0 }

// Then returns the step with the commands of another one after its own.
func (s Step) Then(next Step) Step {
	s.Commands = slices.Concat(s.Commands, next.Commands)
	return s
}

// Or returns the step with further choices, the safest first.
func (s Step) Or(choices ...Step) Step {
	s.More = slices.Clip(s.More)
	for _, choice := range choices {
		choice.IsChoice = true
		s.More = append(s.More, choice)
	}
	return s
}

// WithInstruction returns the step with another instruction.
func (s Step) WithInstruction(instruction string) Step {
	s.Instruction = instruction
	return s
}

// Abridged returns a sentence in the place of a step whose commands don't fit on the screen.
func (s Step) Abridged(sentence string) Step { return Step{Instruction: sentence, Purpose: s.Purpose} }

// WithRecheck returns the step with a reminder that it doesn't solve every problem.
func (s Step) WithRecheck() Step {
	if !slices.ContainsFunc(s.More, func(other Step) bool { return other.IsReminder }) {
		reminder := Step{Instruction: "afterwards, repeat this check to get advice on the remaining problems", IsReminder: true}
		s.More = append(slices.Clip(s.More), reminder)
	}
	return s
}

// OnlyInspects reports whether the step is a single kafsck command that shows the contents of files.
func (s Step) OnlyInspects() bool {
	if len(s.Commands) != 1 {
		return false
	}
	isCommand := func(name string) bool { return s.Commands[0].beginsWith(Kafsck(name)) }
	return slices.ContainsFunc([]string{"dump", "index", "lookup", "compare", "recovery", "transactions"}, isCommand)
}

// MustBeChained reports whether the commands are only safe if a failure stops the rest. For example, a mkdir protects
// the files that the next command would overwrite. Such commands are never printed for the operator to run one by one.
func (s Step) MustBeChained() bool {
	guardsTheRest := func(c Command) bool {
		return c.beginsWith(Run("mkdir")) || c.beginsWith(testAbsent) || c.beginsWith(Run("ssh"))
	}
	return slices.ContainsFunc(s.Commands, guardsTheRest)
}

func (c Command) beginsWith(prefix Command) bool {
	return len(c) >= len(prefix) && slices.Equal(c[:len(prefix)], prefix)
}
