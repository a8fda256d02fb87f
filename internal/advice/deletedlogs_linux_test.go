package advice_test

import (
	"bufio"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/dev/shells"
)

const (
	closedLog = "t-0/00000000000000000000.log"
	newestLog = "t-0/00000000000000000100.log"
	otherLog  = "t-10/00000000000000000000.log"
)

// standIn has three logs open, as a broker would. When it is told to stop, it appends to one of them, and overwrites a
// part of another, as if that were preallocated. It also recreates the indexes of the newest.
const standIn = `mkdir t-0 t-10
exec 5>` + newestLog + ` 3>` + closedLog + ` 4>` + otherLog + `
printf closed >&3; printf newest >&5; printf 'other 0000' >&4
: >t-10/00000000000000000000.index; : >t-10/00000000000000000000.timeindex
trap 'printf " last" >&5; printf OTHER 1<>/proc/self/fd/4
	: >t-0/00000000000000000100.index; : >t-0/00000000000000000100.timeindex; : >stopped; exit' TERM
echo ready
while :; do sleep 0.05; done`

func TestRestoreDeletedLogs(t *testing.T) {
	const absent = "(absent)"
	for name, c := range map[string]struct {
		damage string
		fails  bool
		want   map[string]string // the content of files, by patterns
	}{
		"all logs": {damage: "rm */*.log", want: map[string]string{
			closedLog: "closed", newestLog: "newest last", otherLog: "OTHER 0000",
			"t-0/*.index": absent, "t-10/*.index": "", "stopped": "",
		}},
		"a directory":     {damage: "rm -r t-0", want: map[string]string{closedLog: "closed", newestLog: "newest last"}},
		"an earlier copy": {damage: "rm " + newestLog + "; printf new >" + newestLog, want: map[string]string{newestLog: "newest last", "t-0/*.bak-*": absent}},
		"another file":    {damage: "rm " + closedLog + "; printf backup >" + closedLog, want: map[string]string{closedLog: "closed", "t-0/*.bak-*": "backup"}},
		"a log that the broker has removed": {damage: "mv " + closedLog + " " + closedLog + ".deleted; rm t-0/*.deleted", fails: true,
			want: map[string]string{closedLog: absent, "stopped": absent}},
		"a copy that fails": {damage: "rm -r t-10; : >t-10", fails: true,
			want: map[string]string{"stopped": absent}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			shells.Each(t, func(t *testing.T, sh shells.Shell) {
				logDir := filepath.Join(t.TempDir(), `it's $my \n  *data`)
				broker := startStandIn(t, logDir)
				damage := shells.System().Command(t, c.damage)
				damage.Dir = logDir
				if err := damage.Run(); err != nil {
					t.Fatal(err)
				}
				// A narrow terminal may break the line after any word.
				command := strings.Join(advice.RestoreDeletedLogs().Quoted(), " \\\n  ")
				said, err := sh.Command(t, strings.Replace(command, "PID", strconv.Itoa(broker), 1)).CombinedOutput()
				if (err != nil) != c.fails {
					t.Errorf("%v: %s", err, said)
				}
				for pattern, want := range c.want {
					got := absent
					if names, _ := fs.Glob(os.DirFS(logDir), pattern); len(names) > 0 {
						content, _ := os.ReadFile(filepath.Join(logDir, names[0]))
						got = string(content)
					}
					if got != want {
						t.Errorf("%s is %q, want %q: %s", pattern, got, want, said)
					}
				}
			})
		})
	}
}

func startStandIn(t *testing.T, logDir string) (pid int) {
	t.Helper()
	if err := os.Mkdir(logDir, 0o755); err != nil {
		t.Fatal(err)
	}
	broker := exec.CommandContext(t.Context(), "sh", "-c", standIn)
	broker.Dir = logDir
	out, err := broker.StdoutPipe()
	if err == nil {
		err = broker.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = broker.Wait() }) // the end of the test has killed it
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return broker.Process.Pid
}
