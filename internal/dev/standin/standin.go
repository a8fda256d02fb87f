// Package standin lets a test binary stand in for kafsck, so that scripts and shells can call it without another build.
package standin

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/ui"
)

// AsOnTerminal is an environment variable with which the kafsck of these tests lays out its output for a terminal.
const AsOnTerminal = "KAFSCK_TEST_TERMINAL"

// ClockShift is an environment variable with the duration by which the clock of that kafsck is ahead of the system's.
const ClockShift = "KAFSCK_TEST_CLOCK_SHIFT"

// Main is a TestMain. It puts kafsck into the PATH, and runs the tests in the root of the repository.
func Main(m *testing.M) {
	testscript.Main(withFixtures{m}, map[string]func(){
		"kafsck": func() {
			args := os.Args[1:]
			streams := cmd.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}
			if os.Getenv(AsOnTerminal) != "" {
				args = append(args, "--progress=never") // the bar depends on timing
				streams.Out = ui.Screen{Writer: os.Stdout, Columns: 80, Rows: 24}
				streams.Err = ui.Screen{Writer: os.Stderr, Columns: 80, Rows: 24}
			}
			shift, err := time.ParseDuration(os.Getenv(ClockShift))
			if err != nil {
				panic(err)
			}
			os.Exit(cmd.Run(clock.WithoutSleep(clock.Shifted(context.Background(), shift)), args, streams))
		},
	})
}

// withFixtures runs the tests through fixture.Run. That also turns off Go's test cache, which can't know which files the
// kafsck of a script has read.
type withFixtures struct{ *testing.M }

// Run also sets the clock of kafsck to the day of the example.
func (m withFixtures) Run() int {
	if err := os.Chdir(filepath.Dir(fixture.Root())); err != nil {
		panic(err)
	}
	now, err := fixture.TimeAfterCapture("testdata/example")
	if err = errors.Join(err, os.Setenv(ClockShift, time.Until(now).String())); err != nil {
		panic(err)
	}
	return fixture.Run(m.M)
}
