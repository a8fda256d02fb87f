package advice

import (
	"slices"
	"strings"
	"testing"
)

func TestWhichStepsOnlyInspectOrMustBeChained(t *testing.T) {
	for _, c := range []struct {
		commands                    []Command
		onlyInspects, mustBeChained bool
	}{
		{nil, false, false},
		{[]Command{Kafsck("dump")}, true, false},
		{[]Command{Kafsck("dump", "a"), Kafsck("dump", "b")}, false, false},
		{[]Command{Kafsck("repair")}, false, false},
		{[]Command{Run("mkdir", "a"), Run("mv")}, false, true},
		{[]Command{Run("ls"), testAbsent.Args("a")}, false, true},
		{[]Command{Run("ssh", "host")}, false, true},
	} {
		step := Step{Commands: c.commands}
		if step.OnlyInspects() != c.onlyInspects || step.MustBeChained() != c.mustBeChained || step.IsZero() != (c.commands == nil) {
			t.Errorf("%q: only inspects: %t, must be chained: %t", step.Line(), step.OnlyInspects(), step.MustBeChained())
		}
	}
}

func TestAReminderIsAddedOnce(t *testing.T) {
	step := Step{Instruction: "wait", More: []Step{{Instruction: "look"}}}.WithRecheck().WithRecheck()
	if len(step.More) != 2 || !step.More[1].IsReminder || step.IsZero() {
		t.Errorf("got %+v", step)
	}
}

func TestOnlyAFlagWithAValueIsRemoved(t *testing.T) {
	if got := Run("--group").WithoutFlag("--group").Line(); got != "--group" {
		t.Errorf("a flag without a value becomes %q", got)
	}
}

func TestTheMeaningOfOutDependsOnItsFlag(t *testing.T) {
	for want, command := range map[string]Command{
		"outside of every log dir": {Out, Out},
		"a new directory outside":  Kafsck("salvage", "--out-dir").With(Out),
		"for the old files":        Kafsck("repair", "--keep-in").With(Out),
		"can't be put back":        rescue.Args("--keep-in").With(Out),
		"the name of a new file":   Kafsck("repair", "--keep-in").With(Placeholder("FILE")),
	} {
		used := Step{Commands: []Command{command}}.Placeholders()
		if len(used) != 1 || !strings.Contains(used[0].Means, want) || used[0].HoldsOnlyCopy() != slices.Contains(command, Out) {
			t.Errorf("%s: got %+v, want %q", command.Line(), used, want)
		}
	}
}

func TestOnlyMovesToOutAreCombined(t *testing.T) {
	moves := func(to Word) (lists [][]Command) {
		for _, name := range []string{"a", "b"} {
			lists = append(lists, []Command{Run("mkdir", name), Run("mv", name).With(to)})
		}
		return lists
	}
	for to, want := range map[Word]string{Out: "mkdir a b && mv a b OUT", Literal("c"): "mkdir a b && mv a c && mv b c"} {
		if got := (Step{Commands: Combine(moves(to))}).Line(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestACommandNamesAtMostTwentyDirectories(t *testing.T) {
	for count, want := range map[int]string{20: "the 20 directories", 21: "the first 20 of the 21 directories"} {
		if named, phrase := LimitDirectories(make([]string, count)); len(named) != 20 || phrase != want {
			t.Errorf("%d are named as %q, want %q", len(named), phrase, want)
		}
	}
}

func TestGivingUpIsTheLastCaseOfAQuestion(t *testing.T) {
	question := Question{Otherwise: []Step{{Instruction: "wait"}}}
	if cases := question.OtherCases(); len(cases) != 1 {
		t.Errorf("with other brokers: %+v", cases)
	}
	question.OnlyBroker = Step{Instruction: "give up"}
	if cases := question.OtherCases(); len(cases) != 2 || cases[1].Instruction != "give up" {
		t.Errorf("for what may be the only broker: %+v", cases)
	}
}

func TestTheOtherHostExpandsAPattern(t *testing.T) {
	scp := FetchDirs(RemoteDirs{Host: "HOST", Paths: []string{"a*b/t-*"}})[1]
	if got := scp[2].text; got != `HOST:a\*b/t-*` {
		t.Errorf("scp gets %s", got)
	}
}
