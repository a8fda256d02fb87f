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
	default: // the objects in a collection, chosen by a label
		name, value, _ := strings.Cut(r.URL.Query().Get("labelSelector"), "=")
		items := []object{}
		for _, id := range slices.Sorted(maps.Keys(c)) {
			labels, _ := c[id]["metadata"].(object)["labels"].(object)
			if path.Dir(id) == at && (name == "" || labels[name] == value) {
				items = append(items, c[id])
			}
		}
		if len(items) == 0 {
			return nil
		}
		return object{"kind": "List", "apiVersion": "v1", "metadata": object{}, "items": items}
	}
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

// The kubectl commands of the incident pages stop all brokers, and only those.
func TestKubectlStopsBrokers(t *testing.T) {
	c := cloud{}
	add := func(version, kind, resource, name string, more object) string {
		id := "/apis/" + version + "/namespaces/default/" + resource + "/" + name
		c[id] = object{"apiVersion": version, "kind": kind, "metadata": object{"name": name, "namespace": "default"}}
		merge(c[id], more)
		return id
	}
	set := add("apps/v1", "StatefulSet", "statefulsets", "kafka", nil)
	c[set+"/scale"] = object{"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": object{"name": "kafka"}, "spec": object{"replicas": 3.0}}
	// The annotation can be there already: "false" ends a pause as well.
	kafka := add("kafka.strimzi.io/v1", "Kafka", "kafkas", "my-cluster", object{"metadata": object{"annotations": object{"strimzi.io/pause-reconciliation": "false"}}})
	var pods []string
	for _, cluster := range []string{"my-cluster", "other"} {
		for _, pool := range []string{"brokers", "controllers"} {
			pods = append(pods, add("core.strimzi.io/v1", "StrimziPodSet", "strimzipodsets", cluster+"-"+pool, object{"metadata": object{"labels": object{"strimzi.io/cluster": cluster}}}))
		}
	}
	dir := c.serve(t)
	_, section, _ := strings.Cut(read(t, recipe("../kubernetes.md")), "\n## Stop all brokers\n")
	section, _, _ = strings.Cut(section, "\n#")
	commands := regexp.MustCompile("kubectl [^`\n]+").FindAllString(section, -1)
	if len(commands) != 3 {
		t.Fatalf("%q", commands)
	}
	for _, command := range commands {
		t.Log(run(t, dir, "sh", "-ec", command))
	}
	if replicas := c[set+"/scale"]["spec"].(object)["replicas"]; replicas != 0.0 {
		t.Errorf("%v replicas", replicas)
	}
	if paused := c[kafka]["metadata"].(object)["annotations"].(object)["strimzi.io/pause-reconciliation"]; paused != "true" {
		t.Errorf("paused: %v", paused)
	}
	for i, id := range pods {
		if left := c[id] != nil; left != (i >= 2) {
			t.Errorf("%s is left: %v", id, left)
		}
	}
}
