//go:build unix

package paths

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has the inputs of the laws that the same request gets the same answer: a generated log dir, the ways to name its
// files, and the selections.

var (
	lawTopics     = []string{"apples", "pears"}
	lawPartitions = []string{"apples-0", "apples-1", "pears-0", "pears-1"}
	// writtenAt is the modification time of each partition's first segment. The later ones follow a day apart.
	writtenAt = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
)

const lawSegments = 3

// writeLawLogDir writes the log dir of a stopped broker with ZooKeeper to top/data. The same seed gives the same files.
func writeLawLogDir(t *testing.T, top string, seed uint64, profile batchtest.Profile) {
	t.Helper()
	profile.Batches, profile.MaxRecords, profile.MaxValue, profile.Huge, profile.BaseOffset = 12, 4, 20, 0, 0
	d := batchtest.LogDir{Clean: true, Files: map[string][]byte{"meta.properties": []byte("version=0\nbroker.id=1\n")}}
	for i := range lawPartitions {
		p := batchtest.GeneratePartition(seed*10+uint64(i), profile, lawSegments)
		p.Topic, p.Number, p.TopicID = lawTopics[i/2], i%2, [16]byte{1, byte(i / 2)}
		d.Partitions = append(d.Partitions, p)
	}
	filetest.Must(t, d.Write(filepath.Join(top, "data")))
}

// dateSegments gives the files of each segment the modification time that writtenAt describes.
func dateSegments(t *testing.T, top string) {
	t.Helper()
	for _, partition := range lawPartitions {
		for i, log := range expand(top, "data/"+partition+"/*.log") {
			files, _ := filepath.Glob(strings.TrimSuffix(log, "log") + "*")
			for _, file := range files {
				filetest.Must(t, os.Chtimes(file, writtenAt, writtenAt.AddDate(0, 0, i)))
			}
		}
	}
}

// expand returns what a shell makes of a pattern below top. One that ends in a slash only finds directories.
func expand(top, pattern string) []string {
	paths, _ := filepath.Glob(filepath.Join(top, pattern))
	return slices.DeleteFunc(paths, func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || strings.HasPrefix(info.Name(), ".") || strings.HasSuffix(pattern, "/") && !info.IsDir()
	})
}

// compress replaces files as gzip does.
func compress(t *testing.T, paths []string) {
	t.Helper()
	for _, path := range paths {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, err := w.Write(filetest.Content(t, path))
		filetest.Must(t, err, w.Close(), os.Remove(path))
		filetest.Put(t, path+".gz", packed.Bytes())
	}
}

// lawSelection is a selection, together with what it must choose.
type lawSelection struct {
	partitionFlags, segmentFlags []string
	partitions                   []string
	newest                       int // how many segments of each
}

func (s lawSelection) flags() []string { return slices.Concat(s.partitionFlags, s.segmentFlags) }

// drawLawSelection returns one that excludes some partitions. Its kind follows from the seed, so that a few seeds cover all flags.
func drawLawSelection(seed uint64, withSegments bool) (s lawSelection) {
	random := rand.New(rand.NewPCG(seed, 1))
	topic, number := lawTopics[random.IntN(2)], fmt.Sprint(random.IntN(2))
	name := topic + "-" + number
	switch seed % 4 {
	case 0:
		s.partitionFlags, s.partitions = []string{"--topic", topic}, []string{topic + "-0", topic + "-1"}
	case 1:
		s.partitionFlags, s.partitions = []string{"--partition", number}, []string{lawTopics[0] + "-" + number, lawTopics[1] + "-" + number}
	case 2:
		s.partitionFlags, s.partitions = []string{"--topic", topic[:2] + "*", "--partition", number}, []string{name}
	default:
		s.partitionFlags, s.partitions = []string{"--topic", name}, []string{name}
	}
	s.newest = lawSegments
	if withSegments && seed%3 > 0 {
		s.newest = 1 + random.IntN(lawSegments-1)
		s.segmentFlags = []string{"--newest", fmt.Sprint(s.newest)}
		if seed%3 == 2 {
			s.segmentFlags = []string{"--modified-since", writtenAt.AddDate(0, 0, lawSegments-s.newest).Format(time.RFC3339)}
		}
	}
	return s
}

// directories returns the paths of the chosen partitions.
func (s lawSelection) directories(top string) (paths []string) {
	for _, partition := range s.partitions {
		paths = append(paths, filepath.Join(top, "data", partition))
	}
	return paths
}

// logs returns the paths of the chosen logs.
func (s lawSelection) logs(top string) (paths []string) {
	for _, dir := range s.directories(top) {
		paths = append(paths, expand(dir, "*.log")[lawSegments-s.newest:]...)
	}
	return paths
}
