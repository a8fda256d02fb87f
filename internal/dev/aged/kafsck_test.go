package aged_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/pasted"
)

// operator types commands on a cluster.
type operator struct {
	*testing.T
	*aged.Cluster
}

// line has the keys of all JSON lines that the laws look at.
type line struct {
	Type, Kind, Code, Severity, Message string
	Partition, Path, File               string
	StartOrder                          []int32
	StartTogether                       int
	Records                             int64
	Leftovers                           []string
	Files                               []string
	Start, Reason, Verdict, Command     string
	FirstOffset                         int64
	LastOffset                          *int64
	RestoredOffsets, Ghosts             int64
	Damaged, NewDisk                    bool
	Recommended, Action                 string
	GivenUp                             []struct{ FirstOffset, LastOffset int64 }
	Choices, MoreSteps                  []choice
	Unloadable                          *struct{ Command string }
	AskLeaders                          *struct{ Then string }

	Offset, Timestamp int64
	Key, Value        *string
	Headers           []struct {
		Key   string
		Value *string
	}
}

type choice struct{ Message, Command string }

func (l line) String() string {
	return strings.Join(strings.Fields(fmt.Sprint(l.Type, " ", l.Kind, " ", l.Code, " ", l.Path, " ", l.File, ": ", l.Message)), " ")
}

// answer is what a command has printed.
type answer struct {
	lines []line
	exit  int
}

func (a answer) of(types ...string) []line {
	return slices.DeleteFunc(slices.Clone(a.lines), func(l line) bool { return !slices.Contains(types, l.Type) })
}

// run runs a command that must do its work, whatever it finds.
func (o operator) run(args ...string) (a answer) {
	o.Helper()
	var out, errs bytes.Buffer
	if a.exit = cmd.Run(o.RunContext(), append(args, "--format", "json"), cmd.Streams{Out: &out, Err: &errs}); !exits.HasAnswered(a.exit, out.Bytes()) {
		o.Fatalf("%s: exit %d: %s", o.short(strings.Join(args, " ")), a.exit, o.short(errs.String()))
	}
	if err := pasted.Check(out.Bytes()); err != nil {
		o.Errorf("%s advises a command that can't be pasted: %s", args[0], o.short(err.Error()))
	}
	for text := range bytes.Lines(out.Bytes()) {
		var l line
		// Some keys have another type in other kinds of line, such as the count of files in a summary.
		err := json.Unmarshal(text, &l)
		if _, otherType := errors.AsType[*json.UnmarshalTypeError](err); err != nil && !otherType {
			o.Fatalf("%v: %s", err, text)
		}
		a.lines = append(a.lines, l)
	}
	return a
}

// on runs a command on log dirs, for the release of the cluster.
func (o operator) on(dirs []string, args ...string) answer {
	o.Helper()
	return o.run(slices.Concat(args, []string{"--kafka-version", o.Release()}, dirs)...)
}

func (o operator) short(text string) string {
	return strings.ReplaceAll(text, o.Root+string(filepath.Separator), "")
}

// complain fails the test with the first few of some lines.
func (o operator) complain(dirs []string, lines []line) {
	o.Helper()
	for _, l := range lines[:min(3, len(lines))] {
		o.Errorf("%s (1 of %d)", o.short(fmt.Sprintf("%v: %v", dirs, l)), len(lines))
	}
}

// isLegal reports whether a finding is true also where nobody did harm: a deleted or moved
// partition waits for its removal, and records get older than their retention.
func isLegal(l line) bool { return l.Code == "partition-deleting" || l.Code == "retention-due" }
