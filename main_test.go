package main

import (
	"encoding/hex"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/standin"
	"github.com/kafsck/kafsck/internal/disk/place"
)

func TestMain(m *testing.M) { standin.Main(m) }

// TestScripts runs testdata/script/*.txtar, the specification of the command
// line.
func TestScripts(t *testing.T) {
	segments, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	scripts, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Files: scripts,
		Setup: func(env *testscript.Env) error {
			env.Setenv("TESTDATA", segments+"/testdata")
			return setUpScript(env)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits":    exits,
			"fixture":  fixtureCmd,
			"testdata": testdataCmd,
			"state":    stateCmd,
			"incident": incidentCmd,
			"later":    later,
			"backdate": backdate,
			"patch":    patch,
			"keeps":    keeps,
		},
	})
}

// setUpScript passes the clock on to a script, which begins with an empty environment.
func setUpScript(env *testscript.Env) error {
	env.Setenv(standin.ClockShift, os.Getenv(standin.ClockShift))
	env.Setenv("GOGC", "400") // most commands then end before their first garbage collection
	return nil
}

// exits N PROGRAM ARGS... runs the program and checks its exact exit status;
// testscript's own ! only checks that it isn't 0.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits N program args...")
	}
	want, err := strconv.Atoi(args[0])
	if err != nil {
		ts.Fatalf("exits: %v", err)
	}
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		var exit *exec.ExitError
		if !errors.As(err, &exit) {
			ts.Fatalf("exits: %v", err)
		}
		got = exit.ExitCode()
	}
	if got != want {
		ts.Fatalf("%v: exit status %d, want %d", args[1:], got, want)
	}
}

// fixture REL DST copies testdata/segments/REL, a directory or a file, to the new
// path DST, and adds the zero tails that testdata leaves out.
func fixtureCmd(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: fixture rel dst")
	}
	ts.Check(fixture.CopyTo(ts.MkAbs(args[1]), args[0]))
}

// testdata NAME copies the directory testdata/NAME to a new directory NAME.
func testdataCmd(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: testdata name")
	}
	ts.Check(os.CopyFS(ts.MkAbs(args[0]), os.DirFS(filepath.Join(fixture.Root(), args[0]))))
}

// state NAME [ONLY...] unpacks an archive of testdata/states, or only the paths
// ONLY in it, into a new directory NAME. It sets the clock to an hour after that capture.
func stateCmd(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: state name [only...]")
	}
	ts.Check(fixture.StateTo(ts.MkAbs("."), args[0], args[1:]...))
	setClockAfter(ts, args[0])
}

// incident NAME unpacks a situation of testdata/incidents into a new directory NAME, and sets the clock as state does.
func incidentCmd(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: incident name")
	}
	ts.Check(fixture.IncidentTo(ts.MkAbs("."), args[0]))
	setClockAfter(ts, args[0])
}

func setClockAfter(ts *testscript.TestScript, capture string) {
	now, err := fixture.TimeAfterCapture(ts.MkAbs(capture))
	ts.Check(err)
	ts.Setenv(standin.ClockShift, time.Until(now).String())
}

// later DAYS advances the clock of kafsck, for example so that retention is due.
func later(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: later days")
	}
	days, err := strconv.Atoi(args[0])
	ts.Check(err)
	shift, err := time.ParseDuration(ts.Getenv(standin.ClockShift))
	ts.Check(err)
	shift += time.Duration(days) * 24 * time.Hour
	ts.Setenv(standin.ClockShift, shift.String())
}

// backdate DIR moves the times of all files of a capture by the same amount, so that the newest is a day old. The files
// that the script writes are then newer on any date.
func backdate(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: backdate dir")
	}
	dir := ts.MkAbs(args[0])
	tree, err := place.Scan(dir)
	ts.Check(err)
	var newest int64
	for _, n := range tree {
		newest = max(newest, n.Modified)
	}
	shift := time.Since(time.Unix(0, newest)) - 24*time.Hour
	for _, n := range tree {
		if n.Mode.IsRegular() {
			modified := time.Unix(0, n.Modified).Add(shift)
			ts.Check(os.Chtimes(n.In(dir), modified, modified))
		}
	}
}

// patch damages a file:
//
//	patch FILE put POSITION HEX       overwrites
//	patch FILE flip POSITION BIT      flips one bit
//	patch FILE insert POSITION HEX    inserts
//	patch FILE delete FROM TO         takes bytes out
//	patch FILE zero FROM TO           overwrites with zeros
//	patch FILE cut SIZE               truncates
//	patch FILE pad COUNT              appends zeros
func patch(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: patch file verb numbers...")
	}
	file := ts.MkAbs(args[0])
	data, err := os.ReadFile(file)
	ts.Check(err)
	number := func(i int) int {
		n, err := strconv.Atoi(args[i])
		ts.Check(err)
		return n
	}
	raw := func() []byte {
		b, err := hex.DecodeString(args[3])
		ts.Check(err)
		return b
	}
	at := number(2)
	switch args[1] {
	case "put":
		copy(data[at:], raw())
	case "flip":
		data[at] ^= 1 << number(3)
	case "insert":
		data = slices.Insert(data, at, raw()...)
	case "delete":
		data = slices.Delete(data, at, number(3))
	case "zero":
		clear(data[at:number(3)])
	case "cut":
		data = data[:at]
	case "pad":
		data = append(data, make([]byte, at)...)
	default:
		ts.Fatalf("patch: unknown verb %q", args[1])
	}
	ts.Check(os.WriteFile(file, data, 0o644))
}

// keeps DIR PROGRAM ARGS... runs a program with any exit status, and fails if it
// changed anything below DIR: reading never writes.
func keeps(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: keeps dir program args...")
	}
	dir := ts.MkAbs(args[0])
	before, err := fixture.HashTree(dir)
	ts.Check(err)
	if err := ts.Exec(args[1], args[2:]...); err != nil && !errors.As(err, new(*exec.ExitError)) {
		ts.Fatalf("keeps: %v", err)
	}
	after, err := fixture.HashTree(dir)
	ts.Check(err)
	for path, sum := range before {
		if after[path] != sum {
			ts.Fatalf("keeps: %s changed", path)
		}
	}
	if len(after) != len(before) {
		ts.Fatalf("keeps: %d files before, %d after", len(before), len(after))
	}
}
