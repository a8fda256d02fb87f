package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
)

// program runs a kafsck with the words of a command line.
type program func(t *testing.T, line string) (stdout []byte, exit int)

// afterRecordings is the day after the newest release was recorded. The age of the inputs decides some values, such as
// why usage says that data is kept.
var afterRecordings = time.Date(2027, time.January, 6, 0, 0, 0, 0, time.UTC)

func today(t *testing.T, line string) ([]byte, int) {
	t.Helper()
	var out, messages bytes.Buffer
	exit := cmd.Run(clock.At(t.Context(), afterRecordings), strings.Fields(line), cmd.Streams{In: strings.NewReader(""), Out: &out, Err: &messages})
	if (exit == 1 || exit == 2) && testing.Verbose() {
		t.Logf("%s: %s", line, &messages)
	}
	return out.Bytes(), exit
}

// facts is a set of statements on which a program may rely, each one line.
type facts map[string]bool

func (f facts) addf(format string, args ...any) { f[fmt.Sprintf(format, args...)] = true }

var (
	flagLine     = regexp.MustCompile(`(?m)^ {2,6}(?:(-\w), )?(--[a-z-]+)( [A-Z]\S*)?(.*(?:\n {8,}.*)*)`)
	defaultValue = regexp.MustCompile(`\(default\s+"?([^\s"]+)"?\)$`)
	metricSample = regexp.MustCompile(`="[^"]*"| [-+.e\d]+$`)
)

// constants are the JSON fields whose values programs compare with constants.
var constants = []string{"code", "kind", "state", "reason", "verdict", "outcome", "action", "result", "start"}

// observe returns the facts of one command.
func observe(t *testing.T, run program, command string) facts {
	t.Helper()
	f := facts{}
	help, _ := run(t, command+" --help")
	for _, m := range flagLine.FindAllStringSubmatch(string(help), -1) {
		f.addf("flag %s takes a value: %t", m[2], m[3] != "")
		if m[1] != "" {
			f.addf("flag %s is %s", m[2], m[1])
		}
		if value := defaultValue.FindStringSubmatch(m[4]); value != nil {
			f.addf("flag %s defaults to %s", m[2], value[1])
		}
	}
	for _, call := range Calls(t) {
		if strings.HasPrefix(call, command+" ") {
			f.observeCall(t, run, call)
		}
	}
	return f
}

func (f facts) observeCall(t *testing.T, run program, call string) {
	t.Helper()
	check(t, os.RemoveAll("out"))
	check(t, os.RemoveAll("out.tar.gz"))
	stdout, exit := run(t, call)
	if exit == 2 && !strings.Contains(call, "wrong") {
		return // a later release added what the call uses
	}
	f.addf("%s: exit %d", call, exit)
	if strings.Contains(call, "-f json") {
		for _, object := range objects(t, stdout) {
			f.observeValue(fmt.Sprint(object["type"]), object)
			switch object["type"] {
			case "finding", "explanation":
				f.addf("%s: %s %s", call, object["severity"], object["code"])
			}
		}
	}
	if metrics, err := os.ReadFile("out/kafsck.prom"); err == nil {
		for line := range strings.SplitSeq(strings.TrimSpace(string(metrics)), "\n") {
			if !strings.HasPrefix(line, "# HELP") {
				f.addf("metric %s", metricSample.ReplaceAllString(line, ""))
			}
		}
	}
}

// observeValue notes the name and the type of a JSON value, and of all values in it.
func (f facts) observeValue(path string, value any) {
	f.addf("field %s", path)
	switch v := value.(type) {
	case map[string]any:
		for key, member := range v {
			f.observeValue(path+"."+key, member)
		}
	case []any:
		for _, element := range v {
			f.observeValue(path+"[]", element)
		}
	case string:
		f.addf("field %s is a string", path)
		if slices.Contains(constants, path[strings.LastIndex(path, ".")+1:]) && !strings.Contains(v, " ") {
			f.addf("field %s can be %q", path, v)
		}
	case float64:
		f.addf("field %s is a number", path)
	case bool:
		f.addf("field %s is a boolean", path)
	}
}

func objects(t *testing.T, lines []byte) (all []map[string]any) {
	t.Helper()
	for line := range bytes.Lines(lines) {
		var object map[string]any
		if err := json.Unmarshal(line, &object); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		all = append(all, object)
	}
	return all
}
