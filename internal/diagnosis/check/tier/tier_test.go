package tier

import (
	"bytes"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

func TestSetting(t *testing.T) {
	on, off := new(true), new(false)
	for name, c := range map[string]struct {
		signs Signs
		want  Setting
	}{
		"nothing is known":           {Signs{}, Setting{}},
		"the metadata log":           {Signs{InMetadataLog: on, InLeadersFile: off}, Setting{true, MetadataLog}},
		"enabled since the shutdown": {Signs{InMetadataLog: off, InLeadersFile: on}, Setting{true, LeadersFile}},
		"disabled after uploads":     {Signs{InMetadataLog: off, HasStoredSegments: true}, Setting{false, MetadataLog}},
		"ZooKeeper with --leaders":   {Signs{InLeadersFile: off, StartBelowSegments: true, HasIndexCache: true}, Setting{false, LeadersFile}},
		"off in both configs":        {Signs{InMetadataLog: off, InLeadersFile: off}, Setting{false, MetadataLog}},
		"on in both configs":         {Signs{InMetadataLog: on, InLeadersFile: on}, Setting{true, MetadataLog}},
		"uploads":                    {Signs{HasStoredSegments: true}, Setting{true, Uploads}},
		"both signs in the files":    {Signs{StartBelowSegments: true, HasIndexCache: true}, Setting{true, SignsInFiles}},
		"an outdated log start":      {Signs{StartBelowSegments: true}, Setting{}},
		"other topics are tiered":    {Signs{HasIndexCache: true}, Setting{}},
	} {
		if got := c.signs.Setting(); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// Each offset of the remote range is in exactly one class, and it only counts as uploaded with evidence.
func TestClassesOfOffsets(t *testing.T) {
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		completeFrom := []int64{0, random.Int64N(40), math.MaxInt64}[random.IntN(3)]
		completeTo := []int64{random.Int64N(40), math.MaxInt64}[random.IntN(2)]
		catalog := remotelog.Catalog{Complete: offsets.Between(completeFrom, completeTo)}
		for range random.IntN(5) {
			first := random.Int64N(40)
			span := offsets.Span{First: first, Last: first + random.Int64N(8)}
			catalog.Segments = append(catalog.Segments, remotelog.Segment{Offsets: span, Deleted: random.IntN(4) == 0})
		}
		enabled := Setting{On: random.IntN(4) > 0}
		start, firstBase := random.Int64N(20), random.Int64N(40)
		r := NewRange(enabled, start, firstBase, catalog)
		for offset := range int64(50) {
			at := offsets.Span{First: offset, Last: offset}
			listed := slices.ContainsFunc(catalog.Segments, func(s remotelog.Segment) bool { return s.Offsets.Has(offset) })
			remote := enabled.On && start <= offset && offset < firstBase
			notUploaded := remote && !listed && completeFrom <= offset && offset < completeTo
			unverified := remote && !listed && !notUploaded
			if r.Remote(offset, offset) != remote || r.NotUploaded().Touches(at) != notUploaded || r.Unverified().Touches(at) != unverified {
				t.Fatalf("seed %d, offset %d: %+v", seed, offset, r)
			}
			if notUploaded && r.MayBeStored(offset, offset) || unverified && !r.MayBeStored(offset, offset) {
				t.Fatalf("seed %d: MayBeStored(%d) contradicts the class: %+v", seed, offset, r)
			}
		}
	}
}

func TestCachedIndexes(t *testing.T) {
	dir := logdir.NewFS(t.Context(), logdir.FSOptions{}).ListLogDir(filepath.Join(fixture.Incident(t, "tiered"), "b2"))
	uploaded := remotelog.NewLibrary(t.Context(), []*logdir.Dir{dir}, 0).Segments()
	indexes, err := dir.CachedIndexes()
	if err != nil || len(indexes) < 30 {
		t.Fatal(len(indexes), err)
	}
	// These are the positions in an entry of the second-highest byte of each field that has a limit.
	limitedFields := map[indexfile.Kind][]int{indexfile.Offset: {1, 5}, indexfile.Time: {1, 9}, indexfile.Txn: {1, 11, 19}}
	emptied := 0
	for _, index := range indexes {
		segment, listed := uploaded[index.SegmentID]
		intact := readFile(t, index.Path)
		faultOf := func(data []byte, of remotelog.Segment) string {
			fault, err := IndexFault(index.Kind, bytes.NewReader(data), int64(len(data)), of)
			if err != nil {
				t.Fatal(err)
			}
			return fault
		}
		if fault := faultOf(intact, segment) + faultOf(intact, AnySegmentAt(index.BaseOffset)); fault != "" || !listed {
			t.Errorf("%s: %q, listed: %v", index.Name, fault, listed)
		}
		if len(intact) == 0 {
			continue
		}
		if index.Kind == indexfile.Txn && segment.HasAborts {
			emptied++
			if faultOf(nil, segment) == "" {
				t.Errorf("%s passes although it is emptied", index.Name)
			}
		}
		size := index.Kind.EntrySize()
		damaged := [][]byte{intact[:len(intact)-1], slices.Concat(intact, make([]byte, size)), slices.Concat(intact, intact)}
		for entry := 0; entry < len(intact); entry += size {
			for _, field := range limitedFields[index.Kind] {
				flipped := slices.Clone(intact)
				flipped[entry+field] ^= 0x40
				damaged = append(damaged, flipped)
			}
		}
		for _, data := range damaged {
			if faultOf(data, segment) == "" {
				t.Errorf("%s: %x passes in place of %x", index.Name, data, intact)
			}
		}
	}
	if emptied == 0 {
		t.Error("no segment is known to have aborted transactions")
	}
}

func readFile(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
