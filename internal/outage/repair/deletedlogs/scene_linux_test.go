package deletedlogs

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	newest = "data/t-0/00000000000000000100.log"
	closed = "data/t-0/00000000000000000000.log"
	// inOutput is where newest goes if it can't go into its place.
	inOutput = "out/t-0/00000000000000000100.log"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// scene is a log dir with a shell as its broker. The shell shares the test's open files, so that the test writes them in
// the broker's name. A scene is also the Observer of its rescues.
type scene struct {
	t    *testing.T
	root string
	// names are the files that the broker has open, in the order of its descriptors, and files are the same by name.
	names []string
	files map[string]*os.File

	broker   *exec.Cmd
	commands io.WriteCloser
	answers  *bufio.Reader

	// free is the room on the broker's disk and on that of the output directory, apart from the copies.
	free, freeOutside int64
	// failWrite, if not nil, may return an error for a write to a copy.
	failWrite func(path string) error
	// said has what the rescues have told the operator, and ready is the last argument of MayStop.
	said  []string
	ready *Result
}

func newScene(t *testing.T) *scene {
	root, err := filepath.EvalSymlinks(t.TempDir()) // Linux names open files by their real paths
	check(t, err)
	s := &scene{t: t, root: root, files: make(map[string]*os.File), free: 1 << 40, freeOutside: 1 << 40}
	s.open("data/.lock", nil)
	s.open(closed, batch(0, 3000))
	s.open(newest, batch(100, 9000))
	s.write("data/t-0/partition.metadata", []byte("version: 0\ntopic_id: Ey_LPHEER5u9B0sy1PcW8Q\n"))
	return s
}

// batch returns an intact batch of a size, whose content depends on its offset.
func batch(offset int64, size int) []byte { return batchWithValue(offset, records(byte(offset), size)) }

// batchWithValue returns a batch that is as large as a value, of which it has the end.
func batchWithValue(offset int64, value []byte) []byte {
	for skipped := range value {
		if encoded := batchtest.NewBatch(offset, 1, batchtest.KV("k", string(value[skipped:]))).Encode(); len(encoded) <= len(value) {
			return encoded
		}
	}
	panic("no batch is that small")
}

// records returns bytes that aren't a batch, but end with a zero as batches do.
func records(seed byte, size int) []byte {
	content := make([]byte, size)
	for i := range size - 1 {
		content[i] = byte(i%251)*seed | 1
	}
	return content
}

func (s *scene) at(name string) string { return filepath.Join(s.root, name) }

// open creates a file that the broker will have open.
func (s *scene) open(name string, content []byte) {
	s.write(name, nil)
	f, err := os.OpenFile(s.at(name), os.O_RDWR, 0)
	check(s.t, err)
	s.t.Cleanup(func() { _ = f.Close() })
	s.names = append(s.names, name)
	s.files[name] = f
	s.produce(name, content)
}

func (s *scene) start() {
	if s.broker != nil {
		return
	}
	s.broker = exec.Command("/bin/sh")
	for _, name := range s.names {
		s.broker.ExtraFiles = append(s.broker.ExtraFiles, s.files[name])
	}
	var err error
	s.commands, err = s.broker.StdinPipe()
	check(s.t, err)
	answers, err := s.broker.StdoutPipe()
	check(s.t, err)
	s.answers = bufio.NewReader(answers)
	check(s.t, s.broker.Start())
	s.t.Cleanup(s.exit)
	s.tellBroker(":")
}

func (s *scene) tellBroker(command string) {
	_, err := fmt.Fprintln(s.commands, command+"; echo")
	check(s.t, err)
	_, err = s.answers.ReadString('\n')
	check(s.t, err)
}

// closeLog makes the broker close a log.
func (s *scene) closeLog(name string) {
	s.tellBroker(fmt.Sprintf("exec %d<&-", 3+slices.Index(s.names, name)))
}

func (s *scene) exit() {
	_ = s.commands.Close()
	_ = s.broker.Wait()
}

// produce appends to a log as the broker does.
func (s *scene) produce(name string, content []byte) {
	_, err := s.files[name].Write(content)
	check(s.t, err)
}

// truncate cuts a log as a follower does.
func (s *scene) truncate(name string, size int64) {
	check(s.t, s.files[name].Truncate(size))
	_, err := s.files[name].Seek(size, io.SeekStart)
	check(s.t, err)
}

// source returns what the broker has in a log.
func (s *scene) source(name string) []byte {
	content, err := io.ReadAll(io.NewSectionReader(s.files[name], 0, 1<<40))
	check(s.t, err)
	return content
}

// write puts a new file at a name.
func (s *scene) write(name string, content []byte) {
	s.remove(name)
	check(s.t, os.MkdirAll(filepath.Dir(s.at(name)), 0o755))
	check(s.t, os.WriteFile(s.at(name), content, 0o644))
}

// read returns nil for an absent file.
func (s *scene) read(name string) []byte {
	content, _ := os.ReadFile(s.at(name))
	return content
}

func (s *scene) remove(name string) { check(s.t, os.RemoveAll(s.at(name))) }

func (s *scene) rename(from, to string) {
	check(s.t, os.MkdirAll(filepath.Dir(s.at(to)), 0o755))
	check(s.t, os.Rename(s.at(from), s.at(to)))
}

func (s *scene) exists(name string) bool {
	_, err := os.Lstat(s.at(name))
	return err == nil
}

func (s *scene) wantCopy(name, of string) {
	s.t.Helper()
	if got, want := s.read(name), s.source(of); !s.exists(name) || !bytes.Equal(got, want) {
		s.t.Errorf("%s has %d bytes, which aren't the %d of the broker's log; the rescue said %q", name, len(got), len(want), s.said)
	}
}

// wantReplaced carries out the commands before the check, which must put the newest log back and keep the other file.
func (s *scene) wantReplaced(result *Result) {
	s.t.Helper()
	other := s.read(newest)
	commands, endsWithCheck := strings.CutSuffix(result.Next.Line(), " && kafsck status "+s.at("data"))
	if !endsWithCheck {
		s.t.Fatalf("the next step is %s", commands)
	}
	check(s.t, exec.Command("/bin/sh", "-c", commands).Run())
	s.wantCopy(newest, newest)
	kept, err := os.ReadFile(filepath.Join(result.Logs[0].Copy+".replaced", filepath.Base(newest)))
	if err != nil || !bytes.Equal(kept, other) {
		s.t.Errorf("the other file isn't kept (%v)", err)
	}
}

func (s *scene) wantSaid(want ...string) {
	s.t.Helper()
	if !slices.Equal(s.said, want) {
		s.t.Errorf("the rescue said %q, want %q", s.said, want)
	}
}

func (s *scene) newRescue() *rescue {
	s.start()
	r, err := newRescue(Options{LogDirs: []string{s.at("data")}, PID: s.broker.Process.Pid})
	check(s.t, err)
	r.room.measure = func(dir *place.LiveDir) (logdir.Space, error) {
		if dir.Path == s.at("out") && s.freeOutside >= 0 {
			return logdir.Space{ID: "outside", Free: s.freeOutside}, nil
		}
		return logdir.Space{ID: "broker", Free: s.free}, nil
	}
	r.write = func(file *place.GrowingFile, piece []byte, position int64) error {
		if s.failWrite != nil {
			if err := s.failWrite(file.Path()); err != nil {
				return err
			}
		}
		return file.AppendAt(piece, position)
	}
	return r
}

// follow runs a rescue. Each event takes place between two of its rounds, and is followed by a scan. After the last, the
// rescue is interrupted unless it has ended.
func (s *scene) follow(events ...func()) (*Result, error) {
	ctx, interrupt := context.WithCancel(s.t.Context())
	defer interrupt()
	pauses := 0
	ctx = clock.WithSleep(ctx, func(time.Duration) {
		switch event := pauses / roundsPerScan; {
		case pauses%roundsPerScan != 0:
		case event < len(events):
			events[event]()
		default:
			interrupt()
		}
		pauses++
	})
	return s.newRescue().apply(ctx, s.at("out"), s)
}

// rescue is follow for a rescue that must succeed when the broker exits after the events.
func (s *scene) rescue(events ...func()) *Result {
	s.t.Helper()
	result, err := s.follow(append(events, s.exit)...)
	check(s.t, err)
	return result
}

func (s *scene) Copied(log Log)    { s.said = append(s.said, "copied "+string(log.Reason)) }
func (s *scene) Failed(Log, error) { s.said = append(s.said, "failed") }

func (s *scene) MayStop(r *Result) {
	s.said = append(s.said, "stop")
	s.ready = r
}

func (s *scene) NeedsConsumer(r *Result) {
	s.said = append(s.said, fmt.Sprint("consumer ", len(r.Unreadable)))
}

func (s *scene) MustWait(brokerHasExited bool) {
	s.said = append(s.said, fmt.Sprint("wait ", brokerHasExited))
}
