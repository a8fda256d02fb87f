package setbacks

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// scene is the cluster at one of the stops of broker 2.
type scene struct {
	*testing.T
	ctx        context.Context // its clock shows the day of the recording
	archive    string          // where it was unpacked
	root       string          // the directory of this stop
	earlier    []string
	partitions []partition
	removed    int // numbers the places to which apply moves things
}

func newScene(t *testing.T, stop string) *scene {
	s := &scene{T: t, archive: t.TempDir()}
	s.root = filepath.Join(s.archive, stop)
	s.earlier = stops[:slices.Index(stops, stop)]
	must(t, fixture.AllIncidentsTo(s.archive, archiveName))
	s.ctx = fixture.AfterCapture(t, s.root)
	s.partitions = readPartitions(t, s.root)
	return s
}

// setback is one change to the disks of broker 2.
type setback struct {
	name string
	// paths are relative to the scene's root. They are removed, and then taken from source if that has them.
	paths  []string
	source string // a directory of the archive, or ""
}

// apply makes the change, and returns the function that takes it back. Renaming is much faster than unpacking again.
func (s *scene) apply(b setback) (undo func()) {
	var moves [][2]string
	move := func(from, to string) {
		if exists(from) {
			must(s.T, os.Rename(from, to))
			moves = append(moves, [2]string{from, to})
		}
	}
	for _, path := range b.paths {
		s.removed++
		move(filepath.Join(s.root, path), filepath.Join(s.archive, fmt.Sprint("removed", s.removed)))
		if b.source != "" {
			move(filepath.Join(s.archive, b.source, path), filepath.Join(s.root, path))
		}
	}
	return func() {
		for _, m := range slices.Backward(moves) {
			must(s.T, os.Rename(m[1], m[0]))
		}
	}
}

// matching returns the paths on broker 2 that match a pattern, relative to the directory of the stop.
func (s *scene) matching(pattern ...string) (paths []string) {
	for _, path := range glob(s.T, s.root, filepath.Join(pattern...)) {
		paths = append(paths, strings.TrimPrefix(path, s.root+string(filepath.Separator)))
	}
	return paths
}

// setbacksOf returns the removal of a thing, and its replacement by each earlier copy. paths[0] is its main file.
func (s *scene) setbacksOf(thing string, paths ...string) []setback {
	all := []setback{{name: "without " + thing, paths: paths}}
	for _, stop := range s.earlier {
		if exists(filepath.Join(s.archive, stop, paths[0])) {
			all = append(all, setback{name: thing + " from " + stop, paths: paths, source: stop})
		}
	}
	return all
}

// largeSetbacks returns the setbacks for each disk, partition and checkpoint.
func (s *scene) largeSetbacks() (all []setback) {
	disks := s.matching(brokerDir(2), "*")
	for _, path := range slices.Concat(
		disks,
		s.matching(brokerDir(2), "*", "*-[0-9]"),
		s.matching(brokerDir(2), "*", "*-checkpoint"),
		s.matching(brokerDir(2), "*", ".kafka_cleanshutdown"),
		s.matching(brokerDir(2), "*", "*", "leader-epoch-checkpoint"),
	) {
		all = append(all, s.setbacksOf(path, path)...)
	}
	for _, disk := range disks {
		all = append(all, s.newDisk(disk))
	}
	return all
}

// newDisk replaces a disk by one that kafka-storage.sh has just formatted.
func (s *scene) newDisk(disk string) setback {
	const source = "formatted"
	meta := read(s.T, filepath.Join(s.root, disk, "meta.properties"))
	meta = regexp.MustCompile(`directory.id=.*`).ReplaceAll(meta, []byte("directory.id=ZmllbGQtY2FzZXMtaWQtMQ"))
	must(s.T, os.MkdirAll(filepath.Join(s.archive, source, disk), 0o755))
	must(s.T, os.WriteFile(filepath.Join(s.archive, source, disk, "meta.properties"), meta, 0o644))
	return setback{name: disk + " newly formatted", paths: []string{disk}, source: source}
}

// segmentSetbacks returns the setbacks for each segment and each .log. People who free space delete several of the oldest
// segments, and an unfinished copy lacks several of the newest, so these count as one thing too.
func (s *scene) segmentSetbacks() (all []setback) {
	for _, dir := range s.matching(brokerDir(2), "*", "*-[0-9]") {
		logs := s.matching(dir, "*.log")
		for i, log := range logs {
			all = append(all, s.setbacksOf(log, log)...)
			all = append(all, s.setbacksOf("the segment of "+log, s.filesOfSegments(log)...)...)
			if 0 < i && i < len(logs)-1 {
				all = append(all,
					setback{name: "without the segments up to " + log, paths: s.filesOfSegments(logs[:i+1]...)},
					setback{name: "without the segments from " + log, paths: s.filesOfSegments(logs[i:]...)},
				)
			}
		}
	}
	return all
}

// filesOfSegments returns some logs, and then the other files with their base offsets.
func (s *scene) filesOfSegments(logs ...string) []string {
	files := slices.Clone(logs)
	for _, log := range logs {
		files = append(files, s.matching(strings.TrimSuffix(log, "log")+"[^l]*")...)
	}
	return files
}

// disks returns the log dirs that broker 2 has now. The operator has taken a removed one out of log.dirs.
func (s *scene) disks() []string { return glob(s.T, s.root, brokerDir(2), "*") }

// firstLoss returns the reference's answer for the disks as they are now.
func (s *scene) firstLoss() string {
	for _, p := range s.partitions {
		if loss := p.firstLoss(readReplica(s.T, s.disks(), p.name)); loss != "" {
			return loss
		}
	}
	return ""
}
