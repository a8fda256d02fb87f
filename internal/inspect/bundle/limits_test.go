package bundle

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestManifestIsReadInAnyOrder(t *testing.T) {
	want := Manifest{Type: bundleType, Format: bundleFormat, Kafsck: Tool{Version: "1"}, Target: "log-dir", RecoveryExit: new(3)}
	whole := want
	whole.Members = []Member{{Name: findingsName}, {Name: statusName}, {Name: "files/x"}}
	var written bytes.Buffer
	var fields map[string]json.RawMessage
	if err := whole.write(&written); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(written.Bytes(), &fields); err != nil {
		t.Fatal(err)
	}
	sorted, _ := json.Marshal(fields) // has recoveryExit after the members, like earlier releases
	for _, text := range [][]byte{written.Bytes(), sorted} {
		var got Manifest
		if hasStatus, err := got.read(bytes.NewReader(text)); err != nil || !hasStatus || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is read as %+v, %v, %v", text, got, hasStatus, err)
		}
	}
}

func TestABundleNeedsItsManifest(t *testing.T) {
	dir := t.TempDir()
	for _, text := range []string{`{"name": "fixtures"}`, `[1]`, `{"type": "kafs`, ""} {
		if err := os.WriteFile(filepath.Join(dir, manifestName), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestWriterAndReaderHaveTheSameLimits(t *testing.T) {
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "c", Partitions: []*batchtest.Partition{{Topic: "t", Segments: []*batchtest.Segment{markerLogs()["v2"]}}}}
	root, unpacked := t.TempDir(), t.TempDir()
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	members, _ := makeBundle(t, root, Options{})
	for _, name := range []string{manifestName, findingsName, statusName} {
		appendTo(t, filepath.Join(unpacked, name), string(members[name]))
	}
	for _, lowered := range []*limit.Limit{&limit.BundleFile, &limit.BundleStatus, &limit.BundleObject} {
		original := *lowered
		lowered.MiB = 0
		out := t.TempDir()
		_, writeErr := write(t, t.Context(), root, filepath.Join(out, "r.tar.gz"), Options{}, store.Options{})
		b, readErr := Open(unpacked)
		if readErr == nil {
			_, readErr = b.Status()
		}
		want := limit.Error{Limit: *lowered}
		*lowered = original
		if left, _ := os.ReadDir(out); !errors.Is(writeErr, want) || !errors.Is(readErr, want) || len(left) > 0 {
			t.Errorf("%s: writing: %v; reading: %v; files: %v", original.Of, writeErr, readErr, left)
		}
	}
}
