package facts

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file sets up the tests of single rules. Each case changes a few facts of a checked replica, and asks the rule.

// scene begins as the quick check of t-0 on the crashed broker 0, without metadata. The log has the segments 0 and 1,
// each with one record from sceneTime.
type scene struct {
	*Replica
	t      *testing.T
	report *Report
	// fault is the finding that was added last.
	fault *finding.Finding
}

const sceneTime = 1_600_000_000_000

type step = func(*scene)

// rule returns a function that checks one case, whose steps follow the common ones.
func rule[T comparable](t *testing.T, ask func(*scene) T, common ...step) func(name string, want T, steps ...step) {
	path := writeLogDir(t, 0, sceneSegments()...)
	return func(name string, want T, steps ...step) {
		t.Helper()
		s := readScene(t, path)
		all(slices.Concat(common, steps)...)(s)
		if got := ask(s); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func sceneSegments() []*batchtest.Segment {
	return []*batchtest.Segment{segmentAt(0, sceneTime), segmentAt(1, sceneTime)}
}

func writeLogDir(t *testing.T, node int, segments ...*batchtest.Segment) string {
	t.Helper()
	path := t.TempDir()
	dir := batchtest.LogDir{NodeID: node, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9}, Partitions: []*batchtest.Partition{{Topic: "t", Segments: segments}}}
	must(t, dir.Write(path))
	return path
}

func readScene(t *testing.T, path string) *scene {
	t.Helper()
	report, err := Read(t.Context(), storetest.Open(t, path), Options{Depth: Quick})
	must(t, err)
	return &scene{Replica: report.Dirs[0].Replicas[0], t: t, report: report}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func all(steps ...step) step {
	return func(s *scene) {
		for _, apply := range steps {
			apply(s)
		}
	}
}

// The following steps read the files again, which undoes all earlier changes to the facts.

func withSegments(segments ...*batchtest.Segment) step {
	return func(s *scene) { *s = *readScene(s.t, writeLogDir(s.t, int(s.report.BrokerID), segments...)) }
}

// drawn replaces the log with one segment in the language of package notation.
func drawn(picture string) step {
	segment := batchtest.NewSegment(0)
	for _, batch := range notation.Parse(picture).Batches() {
		segment.Add(batch.Build(sceneTime, batchtest.KV("k", "v")))
	}
	return withSegments(segment)
}

// withFile writes a file into a copy of the log dir.
func withFile(name, content string) step {
	return func(s *scene) {
		path := s.t.TempDir()
		must(s.t, os.CopyFS(path, os.DirFS(s.LogDir.Path)))
		must(s.t, os.MkdirAll(filepath.Dir(filepath.Join(path, name)), 0o755))
		must(s.t, os.WriteFile(filepath.Join(path, name), []byte(content), 0o644))
		*s = *readScene(s.t, path)
	}
}

func withConfig(settings string) step {
	return func(s *scene) {
		config := filepath.Join(s.t.TempDir(), "server.properties")
		must(s.t, os.WriteFile(config, []byte(settings+"\n"), 0o644))
		report, err := Read(s.t.Context(), storetest.With(s.t, store.Options{Config: config}, s.LogDir.Path), Options{Depth: Quick})
		must(s.t, err)
		s.report = report
		s.Replica = report.Dirs[0].Replicas[0]
	}
}

// The other steps only change facts.

func running(s *scene) { s.LogDir.Evidence.BrokerRunning, s.report.BrokerRunning = true, true }
func shutDown(s *scene) {
	s.LogDir.Place = situation.CleanShutdown
	s.LogDir.Clean = true
	s.Prediction.Options.Clean = true
}

func checkedInFull(s *scene) { s.report.options.Depth = Full }
func notPredicted(s *scene)  { s.Prediction = nil }
func ofMetadata(s *scene)    { s.Name.Topic = logdir.MetadataTopic }
func beingDeleted(s *scene)  { s.Name.Marker = logdir.Delete }
func future(s *scene)        { s.Name.Marker = logdir.Future }
func becomingStray(s *scene) { s.State.StartupAction = evidence.Stray }
func absent(s *scene)        { s.Partition = nil }
func copied(s *scene)        { s.LogDir.HasCopies, s.Partition.HasName = true, false }
func lostPower(s *scene)     { s.LogDir.PowerCut = LostPower }
func lostEnd(s *scene)       { s.LostEnd = true }
func provedLoss(s *scene)    { s.State.Missing = make(evidence.Losses, 1) }
func needsRepair(s *scene)   { s.worstProblem = &Problem{Code: finding.BatchCRCMismatch} }
func asWarning(s *scene)     { s.fault.Severity = finding.Warning }
func asNote(s *scene)        { s.fault.Severity = finding.Info }

// has adds an error about the newest log.
func has(code finding.Code) step {
	return func(s *scene) {
		s.fault = new(finding.At(code, s.Partition.Newest().Log.Path))
		s.fault.Severity = finding.Error
		s.Findings = append(s.Findings, s.fault)
	}
}

func inFile(base int64, suffix string) step {
	return func(s *scene) { s.fault.File = filepath.Join(s.Path, batchtest.FileName(base, suffix)) }
}

func atOffsets(first, last int64) step {
	return func(s *scene) { s.fault.Offset, s.fault.LastOffset = first, last }
}

// cutOff makes startup truncate the log at the fault.
func cutOff(s *scene) {
	s.fault.Position = 0
	s.decisions = map[string]*startup.Decision{s.fault.File: {SizeBefore: 1}}
}

func failsToLoad(s *scene) {
	s.Prediction.Loads = false
	s.Prediction.Failure = &startup.Failure{KafkaError: &indexfile.KafkaError{}, File: s.Partition.Newest().Log.Path}
}

// otherReplicas makes the metadata list these brokers as the only other ones with a replica.
func otherReplicas(nodes ...int32) step {
	return func(s *scene) { s.Copies = evidence.Copies{Known: true, Others: nodes} }
}

// inCluster adds metadata with so many brokers, which have registered the scene's log dir.
func inCluster(brokers int32) step {
	return func(s *scene) {
		var summary evidence.Summary
		for id := range brokers {
			summary.Brokers = append(summary.Brokers, cluster.Broker{ID: id, LogDirs: []cluster.UUID{{9}}})
		}
		s.LogDir.Evidence.Cluster = summary.Cluster("", "", 0)
	}
}

// peer adds a log dir of a broker, with a replica to which some steps apply.
func peer(node int, steps ...step) step {
	return func(s *scene) {
		other := readScene(s.t, writeLogDir(s.t, node, sceneSegments()...))
		all(steps...)(other)
		other.LogDir.Evidence.Cluster = s.LogDir.Evidence.Cluster
		s.report.Dirs = append(s.report.Dirs, other.LogDir)
		s.report.replicas[other.key()] = append(s.report.replicas[other.key()], other.Replica)
	}
}

func (s *scene) replicas() []*Replica { return slices.Concat(s.report.Partitions()...) }

func (s *scene) count(code finding.Code) (findings int) {
	for _, f := range s.Findings {
		if f.Code == code {
			findings++
		}
	}
	return findings
}
