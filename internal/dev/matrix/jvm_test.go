//go:build kafka && linux

package matrix

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/failure"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// jvm runs Brokers.java with the jars of one release, as the broker's user.
type jvm struct {
	broker
	java, lib string
	process   *exec.Cmd // nil until a broker needs it
	orders    io.Writer
	answers   *bufio.Reader
}

// install copies the jars to where the broker's user can read them.
func (b broker) install(t *testing.T) *jvm {
	t.Helper()
	java, jars := oracle.Release(t, b.version)
	j := &jvm{broker: b, java: java, lib: t.TempDir()}
	check(t, os.Chmod(filepath.Dir(j.lib), 0o755))
	execute(t, exec.Command("cp", append(jars, j.lib)...))
	execute(t, exec.Command(java+"c", "-J-XX:TieredStopAtLevel=1", "-d", j.lib, "Brokers.java"))
	handOver(t, j.lib)
	t.Cleanup(j.kill)
	return j
}

func execute(t *testing.T, c *exec.Cmd) {
	t.Helper()
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", c.Path, err, out)
	}
}

func (j *jvm) command(args ...string) *exec.Cmd {
	const logger = "-Dorg.slf4j.simpleLogger."
	c := exec.Command(j.java, slices.Concat([]string{
		"-Xmx1g", "-Xmn200m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-cp", j.lib + ":" + j.lib + "/*",
		"-Dzookeeper.preAllocSize=16", "-Dzookeeper.forceSync=no",
		logger + "showDateTime=true", logger + "dateTimeFormat=[yyyy-MM-dd HH:mm:ss,SSS]",
		logger + "showThreadName=false", logger + "showLogName=false",
	}, args)...)
	c.Dir = j.lib
	if os.Getuid() == 0 {
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: brokerUser, Gid: brokerUser}}
	}
	return c
}

func (j *jvm) launch(t *testing.T) {
	t.Helper()
	process := j.command("Brokers")
	in, err := process.StdinPipe()
	check(t, err)
	out, err := process.StdoutPipe()
	check(t, err)
	check(t, process.Start())
	j.process, j.orders, j.answers = process, in, bufio.NewReader(out)
}

func (j *jvm) kill() {
	if j.process != nil {
		_ = j.process.Process.Kill()
		_ = j.process.Wait()
		j.process = nil
	}
}

var (
	started = regexp.MustCompile(`Kafka Server started|KafkaServer id=\d+\] started`)
	exited  = regexp.MustCompile(`\n== exit\n`)
)

// run starts a broker in home, calls use if it comes up, and stops it. The context of
// use ends if the broker exits. It returns outcome.start.
func (j *jvm) run(t *testing.T, home string, use func(ctx context.Context, address string), settings ...string) string {
	t.Helper()
	failure.Keep(t, home) // it has the server log too
	patience := time.Minute
	if j.process == nil {
		j.launch(t)
		patience *= 5
	}
	ports, err := oracle.FreePorts(2)
	check(t, err)
	j.configure(t, home, ports[0], ports[1], settings...)
	_, err = fmt.Fprintln(j.orders, home, ports[1])
	check(t, err)
	defer j.stop(t)

	alive, died := context.WithCancel(t.Context())
	defer died()
	go func() {
		await(alive, home, exited)
		died()
	}()
	starting, cancel := context.WithTimeout(alive, patience)
	defer cancel()
	if !await(starting, home, started) {
		if alive.Err() != nil {
			return "fails"
		}
		j.kill()
		return "hangs"
	}
	use(alive, fmt.Sprint("127.0.0.1:", ports[0]))
	if !pause(alive, 1200*time.Millisecond) { // four rounds of the periodic tasks
		return "stops"
	}
	return "runs"
}

// stop ends the broker, and the JVM too if the broker doesn't shut down.
func (j *jvm) stop(t *testing.T) {
	t.Helper()
	_, _ = fmt.Fprintln(j.orders) // if this fails, no answer comes
	if answer, _ := j.answers.ReadString('\n'); answer != "stopped\n" {
		t.Log("the next broker gets a new JVM:", strings.TrimSpace(answer))
		j.kill()
	}
}

// await reports whether the broker logs an event before the context ends.
func await(ctx context.Context, home string, event *regexp.Regexp) bool {
	for waiting := true; waiting; {
		waiting = pause(ctx, 150*time.Millisecond)
		if log, _ := os.ReadFile(home + "/server.log"); event.Match(log) {
			return true
		}
	}
	return false
}

// pause sleeps, and reports whether the context is still alive.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
