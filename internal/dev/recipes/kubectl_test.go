//go:build recipes

package recipes

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

type object = map[string]any

// cloud is an API server with a few objects, by path. It knows as much of the
// protocol as kubectl needs to change them.
type cloud map[string]object

// kinds are the resources, as StatefulSets and Strimzi's definitions name them.
var kinds = map[string]object{
	"/api/v1":                   {"name": "pods", "singularName": "pod", "kind": "Pod", "namespaced": true, "verbs": []string{"get", "patch", "delete"}},
	"/apis/apps/v1":             {"name": "statefulsets", "singularName": "statefulset", "kind": "StatefulSet", "namespaced": true, "verbs": []string{"get", "patch"}},
	"/apis/kafka.strimzi.io/v1": {"name": "kafkas", "singularName": "kafka", "kind": "Kafka", "namespaced": true, "verbs": []string{"get", "patch"}},
	"/apis/core.strimzi.io/v1":  {"name": "strimzipodsets", "singularName": "strimzipodset", "kind": "StrimziPodSet", "namespaced": true, "verbs": []string{"get", "list", "delete"}},
}

func (c cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer := c.answer(r)
	w.Header().Set("Content-Type", "application/json")
	if answer == nil {
		w.WriteHeader(http.StatusNotFound)
		answer = object{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404}
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func (c cloud) answer(r *http.Request) object {
	switch at := r.URL.Path; {
	case at == "/api":
		return object{"kind": "APIVersions", "versions": []string{"v1"}}
	case at == "/apis":
		var groups []object
		for _, at := range slices.Sorted(maps.Keys(kinds)) {
			if at == "/api/v1" {
				continue
			}
			version := object{"groupVersion": strings.TrimPrefix(at, "/apis/"), "version": path.Base(at)}
			groups = append(groups, object{"name": path.Base(path.Dir(at)), "versions": []object{version}, "preferredVersion": version})
		}
		return object{"kind": "APIGroupList", "groups": groups}
	case kinds[at] != nil:
		scale := object{"name": "statefulsets/scale", "kind": "Scale", "group": "autoscaling", "version": "v1", "namespaced": true, "verbs": []string{"get", "patch"}}
		_, version, _ := strings.Cut(at[1:], "/")
		return object{"kind": "APIResourceList", "groupVersion": version, "resources": []object{kinds[at], scale}}
	case c[at] != nil:
		o := c[at]
		switch r.Method {
		case http.MethodPatch, http.MethodPut:
			var change object
			if json.NewDecoder(r.Body).Decode(&change) == nil {
				merge(o, change)
			}
		case http.MethodDelete:
			delete(c, at)
		}
		return o
	}
	return nil
}

// merge applies a merge patch.
func merge(o, change object) {
	for key, value := range change {
		inner, nested := value.(object)
		old, known := o[key].(object)
		switch {
		case value == nil:
			delete(o, key)
		case nested && known:
			merge(old, inner)
		default:
			o[key] = value
		}
	}
}

// serve points kubectl at the cloud, and returns a directory to run it in.
func (c cloud) serve(t *testing.T) string {
	t.Helper()
	if _, err := environment(); err != nil { // before HOME changes
		t.Fatal(err)
	}
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	dir := t.TempDir()
	config := filepath.Join(dir, "config")
	if err := os.WriteFile(config, fmt.Appendf(nil, `{"clusters":[{"name":"c","cluster":{"server":%q}}],"contexts":[{"name":"c","context":{"cluster":"c"}}],"current-context":"c"}`, server.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", config)
	t.Setenv("HOME", dir) // for its cache
	return dir
}

// noWaiting makes "kubectl wait" only print its target, because nothing in the mock ever changes by itself.
const noWaiting = `kubectl() { if [ "$1" = wait ]; then echo "waits for $2"; else command kubectl "$@"; fi; }` + "\n"

func TestBrokersStopBeforeTheirControllers(t *testing.T) {
	c := cloud{}
	add := func(version, kind, resource, name string) string {
		id := "/apis/" + version + "/namespaces/default/" + resource + "/" + name
		c[id] = object{"apiVersion": version, "kind": kind, "metadata": object{"name": name, "namespace": "default"}}
		return id
	}
	var scales []string
	for _, role := range []string{"broker", "controller"} {
		scale := add("apps/v1", "StatefulSet", "statefulsets", "kafka-"+role) + "/scale"
		c[scale] = object{"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": object{"name": "kafka-" + role}, "spec": object{"replicas": 3.0}}
		scales = append(scales, scale)
		add("core.strimzi.io/v1", "StrimziPodSet", "strimzipodsets", "my-cluster-"+role+"s")
	}
	other := add("core.strimzi.io/v1", "StrimziPodSet", "strimzipodsets", "other-brokers")
	said := run(t, c.serve(t), "sh", "-ec", noWaiting+commandsOf(t, "Stop all brokers"))
	inOrder := regexp.MustCompile(`broker scaled\nwaits for .*broker\n.*controller scaled\n.*brokers" deleted.*\nwaits for pod\n.*controllers" deleted`)
	if !inOrder.MatchString(said) || c[other] == nil {
		t.Errorf("%s\nleft: %v", said, c)
	}
	for _, scale := range scales {
		if replicas := c[scale]["spec"].(object)["replicas"]; replicas != 0.0 {
			t.Errorf("%s: %v replicas", scale, replicas)
		}
	}
}
