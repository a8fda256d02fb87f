package facts_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file sets up small KRaft clusters.

// writeCluster returns the log dirs of some brokers, each of which has an in-sync replica of all partitions.
func writeCluster(t *testing.T, brokers int, clean bool, partitions ...*batchtest.Partition) (logDirs []string) {
	t.Helper()
	var nodes []int32
	for node := range int32(brokers) {
		nodes = append(nodes, node)
	}
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", 14)}
	for _, p := range partitions {
		if p.Number == 0 {
			records = append(records, cluster.TopicRecord(p.Topic, p.TopicID))
		}
		records = append(records, cluster.PartitionRecord(p.TopicID, int32(p.Number), &cluster.Partition{Replicas: nodes, ISR: nodes}))
	}
	for node := range brokers {
		path := filepath.Join(t.TempDir(), "data")
		metadata := filepath.Join(path, evidence.MetadataDir)
		dir := batchtest.LogDir{NodeID: node, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9, byte(node)}, Clean: clean, Partitions: partitions}
		if err := errors.Join(dir.Write(path), os.Mkdir(metadata, 0o755)); err != nil {
			t.Fatal(err)
		}
		snapshot := cluster.AppendCheckpoint(nil, 0, 1, records)
		writeFile(t, filepath.Join(metadata, batchtest.FileName(0, "-0000000000.checkpoint")), string(snapshot))
		logDirs = append(logDirs, path)
	}
	return logDirs
}

// archive packs a log dir, and returns the path of the archive.
func archive(t *testing.T, logDir string) string {
	t.Helper()
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	if err := errors.Join(w.AddFS(os.DirFS(filepath.Dir(logDir))), w.Close()); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "broker.tar")
	writeFile(t, path, packed.String())
	return path
}

func readReport(t *testing.T, depth facts.Depth, paths ...string) *facts.Report {
	t.Helper()
	return readWith(t, facts.Options{Depth: depth}, paths...)
}

func readWith(t *testing.T, options facts.Options, paths ...string) *facts.Report {
	t.Helper()
	report, err := facts.Read(t.Context(), storetest.With(t, store.Options{Archives: true}, paths...), options)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func removeMetadata(t *testing.T, dirs []string) {
	t.Helper()
	for _, dir := range dirs {
		if err := os.RemoveAll(filepath.Join(dir, evidence.MetadataDir)); err != nil {
			t.Fatal(err)
		}
	}
}
