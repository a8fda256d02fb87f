//go:build recipes

package recipes

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// machine is a container that boots a real systemd, without a network. Its root is a temporary directory, and its /usr is
// an overlay on this machine's, so a package that it installs changes nothing outside.
type machine struct{ root, changesOfUsr string }

// scriptUnit takes the place of the default target, so that the machine only runs one script.
const scriptUnit = `[Unit]
SuccessAction=poweroff
FailureAction=poweroff

[Service]
Type=oneshot
ExecStart=/bin/sh -c 'sh -e /script >/output 2>&1 && touch /succeeded'
`

func newMachine(t *testing.T) machine {
	dir := t.TempDir()
	m := machine{root: filepath.Join(dir, "root"), changesOfUsr: filepath.Join(dir, "usr")}
	for name, content := range map[string]string{
		"etc/os-release":                    "ID=debian\n",
		"etc/machine-id":                    strings.Repeat("1", 32) + "\n",
		"etc/passwd":                        "root:x:0:0::/:/bin/sh\nkafka:x:999:999::/:/bin/false\n",
		"etc/group":                         "root:x:0:\nkafka:x:999:\n",
		"etc/systemd/system/script.service": scriptUnit,
		"var/lib/dpkg/status":               "",
	} {
		m.write(t, name, []byte(content))
	}
	output(t, dir, "sh", "-ec", "mkdir -m 755 usr root/usr; for name in bin lib lib64 sbin; do ln -s usr/$name root; done; chmod -R a+rX root")
	return m
}

func (m machine) write(t *testing.T, name string, content []byte) {
	t.Helper()
	path := filepath.Join(m.root, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, content, 0o644))
}

// boot starts the machine, runs a script as its root, and returns what that has printed.
func (m machine) boot(t *testing.T, script string) string {
	t.Helper()
	m.write(t, "script", []byte(script))
	const longEnoughForIdlePriority = 15 * time.Minute
	ctx, cancel := context.WithTimeout(t.Context(), longEnoughForIdlePriority)
	defer cancel()
	console, err := exec.CommandContext(ctx, "systemd-nspawn", "--quiet", "--directory", m.root, "--overlay=/usr:"+m.changesOfUsr+":/usr",
		"--private-network", "--register=no", "--keep-unit", "--console=pipe", "--boot", "systemd.unit=script.service").CombinedOutput()
	printed, _ := os.ReadFile(filepath.Join(m.root, "output"))
	if os.Remove(filepath.Join(m.root, "succeeded")) != nil {
		t.Fatalf("the script has failed (%v):\n%s\n%s\nthe console:\n%s", err, script, printed, console)
	}
	return string(printed)
}

// writeLogDir writes the log dir of the unit's default settings, and returns the path of a log. Each log has over a
// megabyte, because kafsck reads large files with other system calls than small ones.
func (m machine) writeLogDir(t *testing.T) (log string) {
	const logDir, batchesPerSegment = "var/lib/kafka/data", 150
	var partition batchtest.Partition
	for _, base := range []int64{0, batchesPerSegment} {
		var batches []batchtest.Entry
		for offset := base; offset < base+batchesPerSegment; offset++ {
			batches = append(batches, batchtest.NewBatch(offset, 1_700_000_000_000+offset, batchtest.KV("key", strings.Repeat("v", batchSize))))
		}
		partition.Segments = append(partition.Segments, batchtest.NewSegment(base, batches...))
	}
	for name, content := range partition.Build() {
		m.write(t, filepath.Join(logDir, "orders-0", name), content)
	}
	m.write(t, filepath.Join(logDir, "meta.properties"), batchtest.MetaProperties(1, "cluster", [16]byte{1}))
	return filepath.Join(m.root, logDir, "orders-0", batchtest.FileName(0, ".log"))
}

const installTheTimer = `
dpkg --install /kafsck.deb
chown -R kafka:kafka /var/lib/kafka
echo EVERY=1d >>/etc/default/kafsck # so that one run reads everything
systemctl enable kafsck-scrub.timer
`

const startTheUnit = `
rm -rf /var/lib/kafsck
systemctl start kafsck-scrub || true
systemctl show --property Result,ExecMainStatus kafsck-scrub
systemctl --failed --plain
journalctl --sync
journalctl --boot --output cat --unit kafsck-scrub
cat /var/lib/kafsck/kafsck.prom
`

// refuseCachestat makes the filter what it is for a systemd that doesn't know that call.
const refuseCachestat = `
mkdir /run/systemd/system/kafsck-scrub.service.d
printf '[Service]\nSystemCallFilter=~cachestat\n' >/run/systemd/system/kafsck-scrub.service.d/older.conf
systemctl daemon-reload
`

// copyToUsersFolders gives the unit two other log dirs, in the directories that a sandbox usually hides.
const copyToUsersFolders = `
mkdir -p /home/kafka
for logDir in /home/kafka/logs /tmp/kafka-logs; do cp -a /var/lib/kafka/data $logDir; done
cp /etc/default/kafsck /settings
echo 'LOG_DIRS="/home/kafka/logs /tmp/kafka-logs"' >>/etc/default/kafsck
`

const restoreTheSettings = "mv /settings /etc/default/kafsck\n"

// tryUnit installs a deb, and checks that its unit verifies the logs inside its sandbox, and only fails for damage.
func tryUnit(t *testing.T, deb string) {
	if os.Getuid() != 0 {
		t.Skip("only root can boot a container")
	}
	m := newMachine(t)
	m.write(t, "kafsck.deb", []byte(read(t, deb)))
	log := m.writeLogDir(t)
	requireOutput := func(script string, wanted ...string) {
		t.Helper()
		printed := m.boot(t, script)
		for _, want := range wanted {
			if !strings.Contains(printed, want) {
				t.Errorf("the output lacks %q:\n%s", want, printed)
			}
		}
	}
	healthy := []string{"Result=success\n", `kafsck_findings{severity="error"} 0`, `kafsck_verified_bytes{age="never"} 0`}
	requireOutput(installTheTimer+startTheUnit, healthy...)
	requireOutput(refuseCachestat+startTheUnit, healthy...)
	requireOutput(copyToUsersFolders+startTheUnit+restoreTheSettings, healthy...)
	flipBit(t, log)
	requireOutput(startTheUnit, "ExecMainStatus=3\n", "kafsck-scrub.service loaded failed", "batch-crc-mismatch", `kafsck_findings{severity="error"} 1`)
}
