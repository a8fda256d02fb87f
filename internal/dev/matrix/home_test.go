//go:build linux

package matrix

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func (b broker) file(suffix string) string {
	return filepath.Join(fixture.Root(), "..", "internal", "dev", "matrix", "testdata", b.name+suffix)
}

// unpack returns a new home of the broker, with the log dir "data" as a stop left it.
func (b broker) unpack(t *testing.T, stop string) (home string) {
	t.Helper()
	home = scratch(t)
	for _, f := range b.seedFiles(t, stop) {
		path := filepath.Join(home, f.name)
		check(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, f.data, 0o644), os.Truncate(path, f.size)))
	}
	check(t, os.Rename(filepath.Join(home, stop), home+"/data"))
	handOver(t, home)
	return home
}

// seedFile is a file of a broker, without the zeros at its end.
type seedFile struct {
	name string
	data []byte
	size int64
}

// seeds caches seedFiles: preallocated indexes make an archive slow to unpack for each cell.
var seeds sync.Map

func (b broker) seedFiles(t *testing.T, stop string) (all []seedFile) {
	t.Helper()
	if cached, ok := seeds.Load(b.name + stop); ok {
		return cached.([]seedFile)
	}
	dir := scratch(t)
	check(t, fixture.Unpack(dir, b.file(".tar.zst"), stop, "zookeeper"))
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		all = append(all, seedFile{name, bytes.Clone(bytes.TrimRight(data, "\x00")), int64(len(data))})
		return err
	}))
	seeds.Store(b.name+stop, all)
	return all
}

// scratch returns a temporary directory that the broker's user can enter. It is in
// memory if possible: a broker spends most of a short life on forcing files to disk.
func scratch(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "kafsck-matrix-")
	if err != nil {
		dir, err = os.MkdirTemp("", "kafsck-matrix-")
	}
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	check(t, os.Chmod(dir, 0o755))
	return dir
}

// handOver gives files the owner and the modes that a broker gives them.
func handOver(t *testing.T, dir string) {
	t.Helper()
	check(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if snapshot, _ := filepath.Match("0*.checkpoint", d.Name()); snapshot {
			check(t, os.Chmod(path, 0o400))
		}
		if os.Getuid() != 0 {
			return nil
		}
		return os.Chown(path, brokerUser, brokerUser)
	}))
}

// configure writes the broker's server.properties. Its periodic tasks run at once, so
// that a file which only they use shows its fault too.
func (b broker) configure(t *testing.T, home string, port, quorumPort int, more ...string) {
	t.Helper()
	mode := `process.roles=broker,controller node.id=1 controller.listener.names=CONTROLLER
		listeners=PLAINTEXT://127.0.0.1:%[1]d,CONTROLLER://127.0.0.1:%[2]d controller.quorum.voters=1@127.0.0.1:%[2]d
		broker.heartbeat.interval.ms=300 broker.session.timeout.ms=3000 metadata.max.idle.interval.ms=0`
	if b.zooKeeper {
		mode = `broker.id=1 listeners=PLAINTEXT://127.0.0.1:%[1]d zookeeper.connect=127.0.0.1:%[2]d`
	}
	lines := strings.Fields(fmt.Sprintf(mode+` advertised.listeners=PLAINTEXT://127.0.0.1:%[1]d
		offsets.topic.replication.factor=1 offsets.topic.num.partitions=1 auto.create.topics.enable=false
		transaction.state.log.replication.factor=1 transaction.state.log.min.isr=1 transaction.state.log.num.partitions=1
		log.retention.ms=-1 log.roll.hours=1000000 offsets.retention.minutes=50000000
		log.index.size.max.bytes=4096 log.index.interval.bytes=100
		log.initial.task.delay.ms=300 log.cleaner.backoff.ms=300 log.cleaner.dedupe.buffer.size=2097152
		log.flush.offset.checkpoint.interval.ms=300 log.flush.start.offset.checkpoint.interval.ms=300
		replica.high.watermark.checkpoint.interval.ms=300
		num.network.threads=1 num.io.threads=2 background.threads=2`, port, quorumPort))
	lines = slices.Concat(lines, more, []string{"log.dirs=" + home + "/data", ""})
	check(t, os.WriteFile(home+"/server.properties", []byte(strings.Join(lines, "\n")), 0o644))
}
