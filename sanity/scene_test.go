package sanity

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// scene is a log dir with one small partition, and the way in which it is checked. Unless a step
// says otherwise, the broker has crashed and there are no checkpoints.
type scene struct {
	t       *testing.T
	batches map[int64]batchtest.Entry // by their offset in the drawing
	bases   []int64                   // of the segments
	dir     string                    // name of the partition
	files   zoo.Tree                  // by path, relative to the partition
	targets []string                  // likewise
	config  string                    // the content of server.properties
	options Options
	disk    logdir.FSOptions
	survey  *checks.Survey
	live    bool
}

// step changes a scene before it is written.
type step func(*scene)

// expect checks the log in a drawing. want has parts that are separated by "|". The findings, as describe prints
// them, must contain each part, and lack each one that begins with "!".
func expect(t *testing.T, name, drawing, want string, steps ...step) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Helper()
		requireParts(t, newScene(t, drawing, steps...).check(), want)
	})
}

const noAlarm = "!error |!warning "

func requireParts(t *testing.T, got, want string) {
	t.Helper()
	for part := range strings.SplitSeq(want, "|") {
		if fragment, absent := strings.CutPrefix(part, "!"); strings.Contains(got, fragment) == absent {
			t.Errorf("want %q in\n%s", part, got)
		}
	}
}

func describe(f *finding.Finding) string {
	name := filepath.Base(f.File)
	if len(name) > 20 && name[0] == '0' {
		name = name[19:]
	}
	return fmt.Sprintf("%s %s %s [%d-%d] ×%d: %s → %s\n", f.Severity, f.Code, name, f.Offset, f.LastOffset, f.Count(), f.Message, f.Broker)
}

func newScene(t *testing.T, drawing string, steps ...step) *scene {
	s := &scene{t: t, batches: map[int64]batchtest.Entry{}, dir: "small-0", targets: []string{".."}}
	for _, segment := range notation.Parse(drawing).Segments {
		s.bases = append(s.bases, segment.Base)
		for _, b := range segment.Batches {
			s.batches[b.Offset] = b.Build(zoo.At+b.Offset, batchtest.KV("k", "v"))
		}
	}
	s.rebuild()
	for _, change := range steps {
		change(s)
	}
	return s
}

func (s *scene) build() zoo.Tree {
	p := batchtest.Partition{Topic: "small", TopicID: [16]byte{1, 2, 3}, IndexInterval: -1}
	for _, base := range s.bases {
		p.Segments = append(p.Segments, batchtest.NewSegment(base))
	}
	for _, offset := range slices.Sorted(maps.Keys(s.batches)) {
		later, _ := slices.BinarySearch(s.bases, offset+1)
		p.Segments[later-1].Add(s.batches[offset])
	}
	return p.Build()
}

func (s *scene) rebuild() {
	s.files = s.build()
	s.files["../meta.properties"] = batchtest.MetaProperties(1, "cluster", [16]byte{9})
}

// fullName expands a name such as 3.log to 20 digits.
func fullName(name string) string {
	if len(name) > 2 && name[0] != '.' && name[1] == '.' {
		return strings.Repeat("0", 19) + name
	}
	return name
}

// open writes the scene.
func (s *scene) open() *store.Store {
	x := zoo.Exhibit{Tree: zoo.Tree{}}
	for name, data := range s.files {
		x.Tree[path.Join("data", s.dir, name)] = data
	}
	for _, name := range s.targets {
		x.Targets = append(x.Targets, path.Join("data", s.dir, fullName(name)))
	}
	root := x.Write(s.t)
	if s.live {
		locktest.Hold(s.t, filepath.Join(root, "data"))
	}
	if s.config != "" {
		s.options.Config = filepath.Join(root, "server.properties")
		config := strings.ReplaceAll(s.config, "LOGDIR", filepath.ToSlash(root)+"/data")
		if err := os.WriteFile(s.options.Config, []byte(config), 0o644); err != nil {
			s.t.Fatal(err)
		}
	}
	return storetest.With(s.t, throughDisk(s.options, s.disk), x.Paths(root)...)
}

// check returns a line for each finding, and one for each unit.
func (s *scene) check() string {
	var out strings.Builder
	var err error
	if s.survey != nil {
		_, err = In(s.open()).Survey(s.t.Context(), *s.survey, func(u *checks.Surveyed) error {
			for _, f := range u.Findings {
				out.WriteString(describe(f))
			}
			fmt.Fprintf(&out, "unit %s: plan=%v mayNotLoad=%v", filepath.Base(u.Path), u.Plan != nil, u.MayNotLoad)
			if u.Plan != nil {
				fmt.Fprintf(&out, " clean=%v recoveryPoint=%d", u.Plan.Options.Clean, u.Plan.Options.RecoveryPoint)
			}
			out.WriteByte('\n')
			return nil
		})
	} else {
		s.options.Done = func(u Unit) error {
			fmt.Fprintf(&out, "unit %s [%d-%d]: %d files, %d records, healthy=%v\n",
				filepath.Base(u.Path), u.FirstOffset, u.LastOffset, u.Summary.Files, u.Summary.Records, u.Summary.Healthy())
			return nil
		}
		opened := s.open()
		_, err = In(opened).Check(s.t.Context(), s.options, func(f *finding.Finding) error {
			out.WriteString(describe(f))
			return nil
		})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return out.String()
}

// written makes the broker write another batch, so that all files agree with it. It must precede
// the other steps.
func written(offset int64, change func(*batchtest.Batch)) step {
	return func(s *scene) {
		altered(offset, change)(s)
		s.rebuild()
	}
}

// v1At makes the broker write v1 messages at these offsets. It must precede the other steps.
func v1At(offsets ...int64) step {
	return func(s *scene) {
		for _, offset := range offsets {
			s.batches[offset] = batchtest.V1(offset, zoo.At+offset, nil, nil)
		}
		s.rebuild()
	}
}

// asV1 is v1At for the whole log.
func asV1(s *scene) { v1At(slices.Collect(maps.Keys(s.batches))...)(s) }

// altered changes a batch later: only the .index and the .timeindex agree with it.
func altered(offset int64, change func(*batchtest.Batch)) step {
	return func(s *scene) {
		b := s.batches[offset].(batchtest.Batch)
		change(&b)
		exchanged(offset, b)(s)
	}
}

func exchanged(offset int64, e batchtest.Entry) step {
	return func(s *scene) {
		s.batches[offset] = e
		for name, data := range s.build() {
			if slices.Contains([]string{".log", ".index", ".timeindex"}, path.Ext(name)) {
				s.files[name] = data
			}
		}
	}
}

func dropped(offset int64) step { return exchanged(offset, batchtest.Raw{}) }

func corrupted(offset int64) step {
	return altered(offset, func(b *batchtest.Batch) { b.CRC = new(uint32(1)) })
}

func withFile(name string, data []byte) step {
	return func(s *scene) { s.files[fullName(name)] = data }
}

func extended(name string, data []byte) step {
	return func(s *scene) { s.files[fullName(name)] = slices.Concat(s.files[fullName(name)], data) }
}

// lacking removes the files whose names contain one of the parts.
func lacking(parts ...string) step {
	return func(s *scene) {
		for _, part := range parts {
			maps.DeleteFunc(s.files, func(name string, _ []byte) bool { return strings.Contains(name, part) })
		}
	}
}

func renamed(from, to string) step {
	return func(s *scene) {
		s.files[fullName(to)] = s.files[fullName(from)]
		delete(s.files, fullName(from))
	}
}

// unopenable makes one file fail with an error when it is opened.
func unopenable(name string, cause error) step {
	return func(s *scene) {
		s.disk.Open = func(file string) (logdir.Opened, int64, error) {
			if filepath.Base(file) == fullName(name) {
				return nil, 0, &fs.PathError{Op: "open", Path: file, Err: cause}
			}
			data, err := os.ReadFile(file)
			return memoryFile{bytes.NewReader(data)}, int64(len(data)), err
		}
	}
}

func checkpointed(kind string, offset int64) step {
	return func(s *scene) {
		topic, _, _ := strings.Cut(s.dir, "-")
		s.files["../"+kind+"-offset-checkpoint"] = batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: topic, Offset: offset})
	}
}

func withConfig(settings string) step { return func(s *scene) { s.config = settings } }
func recoveryPoint(offset int64) step { return checkpointed("recovery-point", offset) }
func logStartAt(offset int64) step    { return checkpointed("log-start", offset) }
func inDir(name string) step          { return func(s *scene) { s.dir = name } }
func naming(names ...string) step     { return func(s *scene) { s.targets = names } }
func atDepth(d Depth) step            { return func(s *scene) { s.options.Depth = d } }
func surveyed(o checks.Survey) step   { return func(s *scene) { s.survey = &o } }
func readBy(release string) step {
	return func(s *scene) { s.options.KafkaVersion = mustParse(s.t, release) }
}
func running(s *scene)        { s.live = true }
func compactedTopic(s *scene) { s.options.CleanupPolicy = PolicyCompact }
func plainTopic(s *scene)     { s.options.CleanupPolicy = PolicyDelete }

const strayEnding = ".0123456789abcdef0123456789abcdef-stray"

var (
	cleanShutdown = withFile("../.kafka_cleanshutdown", nil)
	expiredHead   = lacking("0.")
	stray         = inDir("small-0" + strayEnding)
	quickly       = surveyed(checks.Survey{Quick: true})
	fully         = surveyed(checks.Survey{})
)

// newCheckOf returns a check of a drawn partition that has read nothing yet, for the tests of its single steps.
func newCheckOf(t *testing.T, drawing string, steps ...step) *partitionCheck {
	s, p := openPartition(t, drawing, steps...)
	return newPartitionCheck(t.Context(), newChecker(s, Options{}), p, situation.Of(p))
}

// described returns the findings of a check so far, as describe prints them.
func described(p *partitionCheck) string {
	var out strings.Builder
	for _, f := range p.report.findings {
		out.WriteString(describe(f))
	}
	return out.String()
}
