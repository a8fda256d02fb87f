package chaos_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/cmd"
)

var nextLine = regexp.MustCompile(`(?m)^next: (.*)$`)

// advises returns the command with which the text of a command on all log dirs ends, or "".
func (o *operator) advises(args ...string) string {
	var said bytes.Buffer
	cmd.Run(o.Context(), append(args, o.Dirs()...), cmd.Streams{Out: &said, Err: &said})
	if found := nextLine.FindStringSubmatch(strings.ReplaceAll(said.String(), "\\\n", "")); found != nil {
		return strings.Join(strings.Fields(found[1]), " ")
	}
	return ""
}

// summary is the last JSON object of status or repair.
type summary struct {
	Start, Command, CatchUpCommand string
	AskLeaders                     *struct{ Command, Then string }
}

// next returns what the text must have after "next:". A question to the running cluster replaces the command.
func (s summary) next() string {
	if s.AskLeaders != nil {
		return s.AskLeaders.Command + " && " + s.AskLeaders.Then
	}
	return s.Command
}

// One situation has one remedy, in text and JSON, and whichever command is asked.
func oneRemedy(o *operator, _ kind) {
	o.Hurt()
	out, _ := o.run(append([]string{"status", "--full"}, o.Dirs()...)...)
	status := lines[summary](o, out, "status")[0]
	if status.Start == "yes" {
		return
	}
	if text := o.advises("status"); text != status.next() {
		o.Errorf("status advises %q, its JSON %q", text, status.next())
	}
	// recovery reads only what the start reads, and leads on to a check of the rest.
	if text := o.advises("recovery"); text != status.next() && !strings.HasPrefix(text, "kafsck sanity-check") {
		o.Errorf("recovery advises %q, status %q", text, status.next())
	}
	out, _ = o.run(append([]string{"repair"}, o.Dirs()...)...)
	plan := lines[summary](o, out, "repair-summary")[0]
	if text := o.advises("repair"); text != plan.next() {
		o.Errorf("repair advises %q, its JSON %q", text, plan.next())
	}
	offered := []string{plan.Command, plan.CatchUpCommand}
	for _, d := range lines[struct{ Recommended string }](o, out, "repair-decision") {
		offered = append(offered, d.Recommended)
	}
	if strings.HasPrefix(status.Command, "kafsck repair --apply") && !slices.Contains(offered, status.Command) {
		o.Errorf("repair advises %q, status %q", offered, status.Command)
	}
	// A check knows no other replica, so it only advises what can't lose records.
	check := o.advises("sanity-check")
	if leadsThere := regexp.MustCompile(`^$|^kafsck (repair /|rebuild-index|explain)`); !leadsThere.MatchString(check) {
		o.Errorf("sanity-check advises %q, status %q", check, status.Command)
	}
}
