//go:build unix

package pages

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

var startScript = regexp.MustCompile(`kafsck status .*&& start`)

func TestScriptOnlyStartsAHealthyBroker(t *testing.T) {
	script := startScript.FindString(manual.Read(t, "docs/status.md"))
	if script == "" {
		t.Fatal("docs/status.md has no script that starts a broker")
	}
	shell := func(line string) func(*testing.T, string) {
		return func(t *testing.T, dir string) {
			if out, err := manual.RunStep(t, dir, line); err != nil {
				t.Fatalf("%s: %v\n%s", line, err, out)
			}
		}
	}
	const log = "n1/single-0/00000000000000000000.log"
	for _, c := range []struct {
		name   string
		plant  func(t *testing.T, dir string)
		starts bool
	}{
		{"no fault", shell("true"), true},
		{"a crash", shell("rm n1/.kafka_cleanshutdown"), true},
		{"a damaged log", shell("rm n1/.kafka_cleanshutdown; printf garbage | dd of=" + log + " bs=1 seek=100 conv=notrunc"), false},
		{"a lost partition", shell("rm -r n1/single-0"), false},
		{"a disk that isn't mounted", shell("rm -r n1; mkdir n1"), false},
		{"a running broker", func(t *testing.T, dir string) { locktest.Hold(t, filepath.Join(dir, "n1")) }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(fixture.State(t, "kraft", "a/clean/n1"), "a", "clean")
			config := "process.roles=broker,controller\nnode.id=1\nlog.dirs=" + filepath.Join(dir, "n1") + "\n"
			if err := os.WriteFile(filepath.Join(dir, "server.properties"), []byte(config), 0o644); err != nil {
				t.Fatal(err)
			}
			c.plant(t, dir)
			out, _ := manual.RunStep(t, dir, "start() { echo start; }; "+script)
			if started := strings.HasSuffix(out, "\nstart\n"); started != c.starts {
				t.Errorf("%s\n%s", script, out)
			}
		})
	}
}
