//go:build recipes

package recipes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/manual"
)

// crashLoopSteps returns the commands of the step for a pod in CrashLoopBackOff whose heading
// begins with title.
func crashLoopSteps(t *testing.T, title string) string {
	t.Helper()
	var steps string
	for _, b := range manual.Blocks(t, manual.Kubernetes) {
		if b.Language == "sh" && b.Under("One pod is in CrashLoopBackOff") && strings.HasPrefix(b.Section(), title) {
			steps += b.Text
		}
	}
	if steps == "" {
		t.Fatalf("no commands in %q", title)
	}
	return steps
}

func TestOnlyOnePodIsHeld(t *testing.T) {
	const pods, kafka = "/api/v1/namespaces/default/pods/", "/apis/kafka.strimzi.io/v1/namespaces/default/kafkas/my-cluster"
	c := cloud{kafka: {"apiVersion": "kafka.strimzi.io/v1", "kind": "Kafka", "metadata": object{"name": "my-cluster", "namespace": "default"}}}
	for _, name := range []string{"kafka-0", "kafka-1", "kafsck"} {
		c[pods+name] = object{
			"apiVersion": "v1", "kind": "Pod", "metadata": object{"name": name, "namespace": "default"},
			"spec": object{"containers": []any{object{"name": "kafka", "image": "kafka"}}},
		}
	}
	image := func(pod string) any { return c[pods+pod]["spec"].(object)["containers"].([]any)[0].(object)["image"] }
	paused := func() bool { return strings.Contains(fmt.Sprint(c[kafka]), "pause-reconciliation:true") }
	dir := c.serve(t)
	t.Setenv("POD", "kafka-1")

	run(t, dir, "sh", "-ec", crashLoopSteps(t, "2."))
	if image("kafka-1") != "held.invalid/held" || image("kafka-0") != "kafka" || !paused() {
		t.Errorf("held: %v", c)
	}
	run(t, dir, "sh", "-ec", crashLoopSteps(t, "5."))
	if c[pods+"kafka-1"] != nil || c[pods+"kafsck"] != nil || c[pods+"kafka-0"] == nil || paused() {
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

// standIns replace the cluster. "kubectl exec" runs its command as the pod's user.
const standIns = `
kubectl() {
	case $1 in
	get) echo node-1 ;;
	create) cat > created.yaml ;;
	exec)
		while [ "$1" != -- ]; do shift; done; shift
		(cd pod && setpriv --reuid "$USER_ID" --regid "$GROUP_ID" --clear-groups "$@") || [ $2$? = status3 ] ;;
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
		"StatefulSet": {"1000", "1000", "volume", "second/kafsck-kept"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			logDir, keepIn := filepath.Join(dir, layout.logDir), filepath.Join(dir, layout.keepIn)
			for key, value := range map[string]string{"USER_ID": layout.user, "GROUP_ID": layout.group, "LOGDIR": logDir, "CLAIM": "data-kafka-2"} {
				t.Setenv(key, value)
			}
			// The volumes are as fsGroup leaves them.
			run(t, dir, "sh", "-ec", `
				chmod 755 . ..; mkdir -p pod second "$LOGDIR"; cp -a "$0/." "$LOGDIR"; cp "$1" "$2" .
				chown -R "$USER_ID:$GROUP_ID" volume; chown "0:$GROUP_ID" volume second pod; chmod 2775 volume second pod`,
				filepath.Join(cluster(t), "n2"), filepath.Join(env, "bin", "kafsck"), recipe("rescue-pod.yaml"))

			steps := crashLoopSteps(t, "3.") + strings.ReplaceAll(crashLoopSteps(t, "4."), "/volume/kafsck-kept", keepIn)
			t.Log(run(t, dir, "bash", "-ec", standIns+steps))
			run(t, dir, "kubernetes-validate", "--strict", "created.yaml")
			if created := read(t, filepath.Join(dir, "created.yaml")); !strings.Contains(created, "nodeName: node-1") || !strings.Contains(created, "claimName: data-kafka-2") {
				t.Error(created)
			}
			if kept := run(t, keepIn, "find", ".", "-name", "00000000000000000125.log"); kept == "" {
				t.Error("the damaged segment wasn't kept")
			}
			if foreign := run(t, logDir, "find", ".", "-mindepth", "1", "!", "-user", layout.user); foreign != "" {
				t.Errorf("not the broker's: %s", foreign)
			}
			run(t, dir, "kafsck", "status", "--leaders", "topics.txt", logDir)
		})
	}
}
