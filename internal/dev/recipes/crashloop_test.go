//go:build recipes

package recipes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
)

// blocksOf returns the blocks of commands in the section of the page whose heading begins with title.
func blocksOf(t *testing.T, title string) (blocks []string) {
	t.Helper()
	for _, b := range manual.Blocks(t, manual.Kubernetes) {
		if b.Language == "sh" && strings.HasPrefix(b.Section(), title) {
			blocks = append(blocks, b.Text)
		}
	}
	if blocks == nil {
		t.Fatalf("no commands in %q", title)
	}
	return blocks
}

func commandsOf(t *testing.T, title string) string {
	t.Helper()
	return strings.Join(blocksOf(t, title), "")
}

func TestOnlyOnePodIsHeld(t *testing.T) {
	const pods, kafka = "/api/v1/namespaces/default/pods/", "/apis/kafka.strimzi.io/v1/namespaces/default/kafkas/my-cluster"
	c := cloud{kafka: {"apiVersion": "kafka.strimzi.io/v1", "kind": "Kafka", "metadata": object{"name": "my-cluster", "namespace": "default"}}}
	for _, name := range []string{"kafka-0", "kafka-1"} {
		c[pods+name] = object{
			"apiVersion": "v1", "kind": "Pod", "metadata": object{"name": name, "namespace": "default"},
			"spec": object{"containers": []any{object{"name": "kafka", "image": "kafka"}}},
		}
	}
	image := func(pod string) any { return c[pods+pod]["spec"].(object)["containers"].([]any)[0].(object)["image"] }
	paused := func() bool { return strings.Contains(fmt.Sprint(c[kafka]), "pause-reconciliation:true") }
	dir := c.serve(t)
	t.Setenv("POD", "kafka-1")

	run(t, dir, "sh", "-ec", noWaiting+commandsOf(t, "2."))
	if image("kafka-1") != "held.invalid/held" || image("kafka-0") != "kafka" || !paused() {
		t.Errorf("held: %v", c)
	}
	run(t, dir, "sh", "-ec", commandsOf(t, "6."))
	if c[pods+"kafka-1"] != nil || c[pods+"kafka-0"] == nil || paused() {
		t.Errorf("released: %v", c)
	}
}

const statefulSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka}
spec:
  selector: {matchLabels: {app: kafka}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  template:
    spec:
      containers: [{name: kafka, image: apache/kafka}]
`

func TestSlowStartPatchesAStatefulSet(t *testing.T) {
	dir := cloud{}.serve(t)
	run(t, dir, "sh", "-ec", `echo "$0" | kubectl patch --local -f - --patch-file "$1" -o yaml > patched.yaml`, statefulSet, recipe("slow-start.yaml"))
	run(t, dir, "kubernetes-validate", "--strict", "patched.yaml")
	patched := read(t, filepath.Join(dir, "patched.yaml"))
	if !strings.Contains(patched, "apache/kafka") || !strings.Contains(patched, "startupProbe") || strings.Contains(patched, "rollingUpdate") {
		t.Error(patched)
	}
}

// standIns replace the cluster. "kubectl exec" runs its command as the pod's user. It lets status report damage, and
// usage find too little to delete.
const standIns = `
kubectl() {
	case $1 in
	get) printf 'node.id=2\nprocess.roles=broker\nlog.dirs=%s\n' "$LOGDIR" ;;
	exec)
		while [ "$1" != -- ]; do shift; done; shift
		(cd pod && setpriv --reuid "$USER_ID" --regid "$GROUP_ID" --clear-groups "$@") || [[ $2$? =~ status3|usage4 ]] ;;
	esac
}
kafka-topics.sh() { printf 'Topic: three\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: \n\tTopic: three\tPartition: 0\tLeader: 1\tReplicas: 1,2,3\tIsr: 1,3\n'; }
`

func TestRepairAsThePodsUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can become the pod's user")
	}
	env, err := environment()
	if err != nil {
		t.Fatal(err)
	}
	for name, layout := range map[string]struct{ user, group, logDir, keepIn string }{
		"Strimzi":     {"1001", "0", "volume/kafka-log2", "volume/kafsck-kept"},
		"Bitnami":     {"1001", "1001", "volume/data", "volume/kafsck-kept"},
		"StatefulSet": {"1000", "1000", "volume", "pod/kept"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			logDir := filepath.Join(dir, layout.logDir)
			setVariables(t, layout.user, layout.group, filepath.Join(dir, "volume"))
			t.Setenv("LOGDIR", logDir)
			// The volume is as fsGroup leaves it.
			run(t, dir, "sh", "-ec", `
				chmod 755 . ..; mkdir -p pod "$LOGDIR"; cp -a "$0/." "$LOGDIR"; cp "$1" .
				chown -R "$USER_ID:$GROUP_ID" volume; chown "0:$GROUP_ID" volume pod; chmod 2775 volume pod`,
				damagedBroker(t), filepath.Join(env, "bin", "kafsck"))

			steps := commandsOf(t, "3.") + commandsOf(t, "4.") + commandsOf(t, "5.")
			if isRootOfVolume := layout.logDir == "volume"; isRootOfVolume {
				steps = strings.ReplaceAll(steps, `"$MOUNT/kafsck-kept"`, "kept")
			}
			if said := run(t, dir, "bash", "-ec", standIns+steps); !strings.Contains(said, "start?  yes") {
				t.Error(said)
			}
			if kept := run(t, dir, "find", layout.keepIn, "-name", "00000000000000000125.log"); kept == "" {
				t.Error("the damaged segment wasn't kept")
			}
			if foreign := run(t, logDir, "find", ".", "-mindepth", "1", "!", "-user", layout.user); foreign != "" {
				t.Errorf("not the broker's: %s", foreign)
			}
		})
	}
}

// setVariables sets the page's shell variables.
func setVariables(t *testing.T, user, group, mount string) {
	for name, value := range map[string]string{"POD": "kafka-2", "VOLUME": "data", "MOUNT": mount, "USER_ID": user, "GROUP_ID": group} {
		t.Setenv(name, value)
	}
}

func TestPipesReadARunningPod(t *testing.T) {
	t.Setenv("LOGDIR", filepath.Join(fixture.Root(), "example"))
	const onThisMachine = `kubectl() { while [ "$1" != -- ]; do shift; done; shift; "$@"; }` + "\n"
	said := run(t, t.TempDir(), "sh", "-c", onThisMachine+commandsOf(t, "Kubernetes")+"[ $? = 3 ]")
	if !strings.Contains(said, "baseOffset: 0 ") || !strings.Contains(said, "start?") {
		t.Error(said)
	}
}

func TestEphemeralContainerHasTheBrokersVolume(t *testing.T) {
	const pod = "/api/v1/namespaces/default/pods/kafka-2"
	c := cloud{pod: {
		"apiVersion": "v1", "kind": "Pod", "metadata": object{"name": "kafka-2", "namespace": "default"},
		"spec": object{"securityContext": object{}, "containers": []any{object{"name": "kafka", "image": "kafka"}}},
	}}
	c[pod+"/ephemeralcontainers"] = c[pod]
	setVariables(t, "1000", "7", "/bitnami/kafka")
	run(t, c.serve(t), "sh", "-ec", blocksOf(t, "3.")[0])
	added := fmt.Sprint(c[pod]["spec"].(object)["ephemeralContainers"])
	for _, want := range []string{"name:kafsck", "mountPath:/bitnami/kafka name:data", "runAsUser:1000", "runAsGroup:7", "runAsNonRoot:true"} {
		if !strings.Contains(added, want) {
			t.Errorf("no %q in %s", want, added)
		}
	}
}

func TestRescuePodHasTheBrokersVolume(t *testing.T) {
	created := filepath.Join(t.TempDir(), "created.yaml")
	setVariables(t, "1000", "7", "/bitnami/kafka")
	run(t, recipe(""), "sh", "-ec", `kubectl() { cat > "$0"; }; `+commandsOf(t, "A broker without a pod"), created)
	run(t, t.TempDir(), "kubernetes-validate", "--strict", created)
	for _, want := range []string{"claimName: data-kafka-2", "mountPath: /bitnami/kafka", "runAsUser: 1000", "runAsGroup: 7"} {
		if pod := read(t, created); !strings.Contains(pod, want) {
			t.Errorf("no %q in\n%s", want, pod)
		}
	}
}

// damagedBroker returns a log dir with a flipped bit.
func damagedBroker(t *testing.T) string {
	dir := filepath.Join(healthyCluster(t), "n2")
	log := filepath.Join(dir, replicated+".log")
	data := []byte(read(t, log))
	data[3000] ^= 2
	write(t, log, data)
	return dir
}
