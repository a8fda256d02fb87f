package screens

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// commandLineOf returns the paths and flags with which an operator would check a scene.
func commandLineOf(s *scenes.Scene) []string {
	args := slices.Clone(s.Given)
	if s.Config != "" {
		args = append(args, "--config", s.Config)
	}
	if s.Version != (kafkaversion.Version{}) {
		args = append(args, "--kafka-version", s.Version.String())
	}
	return args
}

func stdoutOf(ctx context.Context, args ...string) string {
	var out, notes strings.Builder
	cmd.Run(ctx, args, cmd.Streams{Out: &out, Err: &notes})
	return out.String()
}

// commandsInJSON returns the two commands of the last object's question, or else its command. alternative is a command
// that it has beside a question.
func commandsInJSON(t *testing.T, objects string) (next, alternative string) {
	t.Helper()
	if objects == "" {
		return "", ""
	}
	lines := strings.Split(strings.TrimSpace(objects), "\n")
	var last struct {
		Command    string
		AskLeaders *advice.QuestionObject
	}
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil {
		t.Fatal(err)
	}
	if last.AskLeaders != nil {
		return last.AskLeaders.Command + " && " + last.AskLeaders.Then, last.Command
	}
	return last.Command, ""
}

// checkSameNextCommand compares the text of status and repair with their JSON.
func checkSameNextCommand(ctx context.Context, t *testing.T, args ...string) {
	t.Helper()
	for _, command := range []string{"status", "repair"} {
		screen := stdoutOf(ctx, slices.Concat([]string{command}, args)...)
		objects := stdoutOf(ctx, slices.Concat([]string{command, "--format=json"}, args)...)
		compareNextCommands(t, screen, objects)
	}
}

// compareNextCommands ignores that JSON has absolute paths.
func compareNextCommands(t *testing.T, screen, objects string) {
	t.Helper()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	relative := strings.NewReplacer(here+string(filepath.Separator), "", here, ".", "./", "").Replace
	oneLine := func(s string) string { return strings.Join(strings.Fields(strings.ReplaceAll(s, "\\\n", "")), " ") }
	next, alternative := commandsInJSON(t, objects)
	if !strings.Contains(relative(oneLine(screen)), relative(oneLine(alternative))) {
		t.Errorf("JSON has the alternative %q, but the text is:\n%s", alternative, screen)
	}
	inJSON := oneLine(next)
	if inText := cmdtest.NextCommandIn(screen, inJSON); relative(inText) != relative(inJSON) {
		t.Errorf("JSON has the command %q, but the text is:\n%s", inJSON, screen)
	}
}

// Each pair of faults needs steps, decisions, or a fix by hand, in some combination.
func TestTextAndJSONNameTheSameNextCommand(t *testing.T) {
	faults := []func(s *scenes.Scene){
		func(*scenes.Scene) {},
		func(s *scenes.Scene) { s.Write("data/meta.properties", "version=1\nnode.id=x\n") },
		func(s *scenes.Scene) { partitionHarms["wrong index"](s, "data/orders-0") },
		func(s *scenes.Scene) { partitionHarms["lost segment"](s, "data/orders-1") },
		func(s *scenes.Scene) { partitionHarms["lost end"](s, "data/orders-2") },
		(*scenes.Scene).OfZooKeeper,
	}
	sceneWith := func(first, second int) *scenes.Scene {
		s := singleBrokerWith(t, 3)
		faults[second](s)
		faults[first](s)
		t.Chdir(s.Root)
		return s
	}
	for second := range faults {
		for first := range second {
			s := sceneWith(first, second)
			checkSameNextCommand(s.Context(), t, "data")
			screen := stdoutOf(s.Context(), "repair", "--apply", "--keep-in", "kept", "data")
			s = sceneWith(first, second)
			compareNextCommands(t, screen, stdoutOf(s.Context(), "repair", "--format=json", "--apply", "--keep-in", "kept", "data"))
		}
	}
}

// A script can't ask the running cluster, so without this command it would never take the steps that need no answer.
func TestAPlanWithAQuestionStillHasTheCommandForItsSteps(t *testing.T) {
	s := singleBrokerWith(t, 2)
	s.OfZooKeeper()
	partitionHarms["wrong index"](s, "data/orders-0")
	partitionHarms["lost segment"](s, "data/orders-1")
	t.Chdir(s.Root)
	next, alternative := commandsInJSON(t, stdoutOf(s.Context(), "repair", "--format=json", "data"))
	if !strings.HasPrefix(next, "kafka-topics.sh") || !strings.HasPrefix(alternative, "kafsck repair --apply") {
		t.Errorf("the next command is %q, and the alternative %q", next, alternative)
	}
}
