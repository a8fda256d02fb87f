package salvage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// asLogDir makes the folder of a drawn partition a log dir, and returns it.
func asLogDir(t *testing.T, partition string) string {
	t.Helper()
	if err := os.WriteFile(filepath.Join(filepath.Dir(partition), "meta.properties"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(partition)
}

func TestDeletedBatchesOnlyGoWhereACheckpointHidesThem(t *testing.T) {
	const log, end = "a B C | + D - | e f", 8
	for start := range int64(end + 1) {
		dir := replicaOf(t, log)
		deleteBelow(t, dir, start)
		own, other := asLogDir(t, dir), asLogDir(t, replicaOf(t, "a"))
		for name, c := range map[string]struct {
			request Request
			first   int64
		}{
			"a new log dir":     {Request{}, 0},
			"its own log dir":   {Request{For: own}, 0},
			"another log dir":   {Request{For: other}, start},
			"a redacted result": {Request{Redact: true}, start},
			"a cut":             {Request{Range: &offsets.Span{First: 0, Last: end}}, start},
		} {
			if c.request.Range != nil && start == end {
				continue // it has no records, which is an error
			}
			r := salvage(t, call{Paths: []string{dir}, Request: c.request})
			s := r.summaries[0]
			if s.Batches != end-c.first || s.LogEndOffset != end || s.Outcome.ExitCode() != 0 {
				t.Errorf("%s, log start %d: %+v", name, start, s)
			}
			if base := raw.BaseOf(slices.Min(raw.Files(r.dir, ".log"))); base != c.first {
				t.Errorf("%s, log start %d: the first segment begins at %d", name, start, base)
			}
		}
	}
}

func TestALostCheckpointIsReported(t *testing.T) {
	const starts, epochs, clean, fromTwo = "log-start-offset-checkpoint", "t-0/leader-epoch-checkpoint", ".kafka_cleanshutdown", "0\n1\n0 2\n"
	for name, c := range map[string]struct {
		files map[string]string
		lost  bool
	}{
		"malformed":                       {map[string]string{starts: "x", epochs: fromTwo}, true},
		"empty":                           {map[string]string{starts: "", epochs: fromTwo}, true},
		"removed":                         {map[string]string{epochs: fromTwo}, true},
		"malformed without a deletion":    {map[string]string{starts: "x"}, false},
		"empty without a deletion":        {map[string]string{starts: "", clean: ""}, false},
		"written, and without a deletion": {map[string]string{starts: "0\n0\n", clean: ""}, false},
	} {
		dir := replicaOf(t, "a b c d")
		for file, content := range c.files {
			if err := os.WriteFile(filepath.Join(asLogDir(t, dir), file), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cut := Request{OutDir: filepath.Join(t.TempDir(), "out"), Range: &offsets.Span{First: 0, Last: 3}}
		err := call{Paths: []string{dir}, Request: cut}.run(t.Context(), nil, new(result).tell)
		if (err != nil) != c.lost || err != nil && !errors.As(err, new(store.LostLogStartError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Only a fixture loses the batches that the leader epochs show as deleted. A rescue keeps them, and leaves the question
// open.
func TestWhatBecomesOfRecordsBeforeASuggestedStart(t *testing.T) {
	everything := Options{Range: &offsets.Span{First: 0, Last: 3}}
	for name, c := range map[string]struct {
		log             string
		isCopy, isMoved bool
		options         Options
		batches         int64
		isInQuestion    bool
	}{
		"a fixture":                         {log: "a b c d", options: everything, batches: 2},
		"a fixture from a copy":             {log: "a b c d", isCopy: true, options: everything, batches: 2},
		"a rescue":                          {log: "a b c d", batches: 4, isInQuestion: true},
		"a rescue whose epochs may be late": {log: "a | b c d", batches: 4, isInQuestion: true},
		"a rescue from a copy":              {log: "a b c d", isCopy: true, batches: 4, isInQuestion: true},
		"for another log dir":               {log: "a b c d", isMoved: true},
	} {
		dir := replicaOf(t, c.log)
		if err := os.WriteFile(filepath.Join(dir, "leader-epoch-checkpoint"), []byte("0\n1\n0 2\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		request := Request{OutDir: filepath.Join(t.TempDir(), "out"), Options: c.options}
		if !c.isCopy {
			asLogDir(t, dir)
		}
		if c.isMoved {
			request.For = asLogDir(t, replicaOf(t, "a"))
		}
		r := new(result)
		if err := (call{Paths: []string{dir}, Request: request}).run(t.Context(), nil, r.tell); (err == nil) != c.isCopy {
			t.Errorf("%s: %v", name, err)
		}
		var batches int64
		for _, s := range r.summaries {
			batches += s.Batches
		}
		checkpoint, _ := os.ReadFile(filepath.Join(request.OutDir, "log-start-offset-checkpoint"))
		if batches != c.batches || strings.Contains(string(checkpoint), "t 0") {
			t.Errorf("%s: %d batches, and the checkpoint %q", name, batches, checkpoint)
		}
		if isRescue := c.options.Range == nil && !c.isMoved; isRescue && hasLostLogStart(t, request.OutDir, "t-0") != c.isInQuestion {
			t.Errorf("%s: the result's log start is in question: %v", name, !c.isInQuestion)
		}
	}
}

// Neither a copy nor a partition in its first minute has a checkpointed log start, and neither counts as damaged.
func TestDeletedRecordsWithoutACheckpointOnlyGoIntoALogDirThatHidesThem(t *testing.T) {
	const log, deletedBelow = "a b c d", 2
	const noEntries = "0\n0\n"
	for name, filesBesideIt := range map[string]map[string]string{
		"a copy":          nil,
		"a new partition": {"recovery-point-offset-checkpoint": noEntries, "log-start-offset-checkpoint": noEntries},
	} {
		for startOfTarget := range int64(4) {
			source, target := replicaOf(t, log), replicaOf(t, log)
			if err := os.WriteFile(filepath.Join(source, "leader-epoch-checkpoint"), fmt.Appendf(nil, "0\n1\n0 %d\n", deletedBelow), 0o600); err != nil {
				t.Fatal(err)
			}
			for file, content := range filesBesideIt {
				if err := os.WriteFile(filepath.Join(filepath.Dir(source), file), []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			deleteBelow(t, target, startOfTarget)
			r := new(result)
			request := Request{OutDir: filepath.Join(t.TempDir(), "out"), For: asLogDir(t, target)}
			err := call{Paths: []string{source}, Request: request}.run(t.Context(), nil, r.tell)
			if isHidden := startOfTarget >= deletedBelow; (err == nil) != isHidden || (len(r.summaries) > 0) != isHidden {
				t.Errorf("%s, and the target starts at offset %d: %d partitions were salvaged: %v", name, startOfTarget, len(r.summaries), err)
			}
		}
	}
}

// A lost log start offset doesn't matter if retention has expired the records before it.
func TestExpiredRecordsOfALogDirMayGoIntoAnother(t *testing.T) {
	lostStart := drawn.With{drawn.Epochs(3), drawn.Stopped, drawn.Empty(drawn.LogStarts), drawn.KRaft(0), drawn.TopicConfig("retention.ms", "60000")}
	for age, isExpired := range map[time.Duration]bool{time.Hour: true, 30 * time.Second: false} {
		source := drawn.Changed(t, "ab|cd|e", lostStart, drawn.After(age))
		target := drawn.Changed(t, "a", drawn.KRaft(0), drawn.Stopped)
		r := new(result)
		request := Request{OutDir: filepath.Join(t.TempDir(), "out"), For: target.Dirs[0]}
		err := call{Paths: []string{source.Replica(0)}, Request: request}.run(clock.At(t.Context(), source.Now), nil, r.tell)
		if (err == nil) != isExpired || (len(r.summaries) > 0) != isExpired {
			t.Errorf("after %v, %d partitions were salvaged: %v", age, len(r.summaries), err)
		}
	}
}

// hasLostLogStart reports whether kafsck status asks about the first records of a partition.
func hasLostLogStart(t *testing.T, logDir, name string) bool {
	t.Helper()
	s, err := store.Open(t.Context(), []string{logDir}, store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	p, err := s.FS().Partition(filepath.Join(logDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return s.LogStartLostAtStartup(p) != nil
}

// A log whose records are all deleted has a single leader epoch at its end, which the result must keep.
func TestTheResultAsksAboutEveryLostLogStart(t *testing.T) {
	const log, end = "a b | c d", 4
	for start := range end + 1 {
		dir := replicaOf(t, log)
		if err := os.WriteFile(filepath.Join(dir, "leader-epoch-checkpoint"), fmt.Appendf(nil, "0\n1\n0 %d\n", start), 0o600); err != nil {
			t.Fatal(err)
		}
		ofCopy := salvage(t, call{Paths: []string{dir}})
		if got := hasLostLogStart(t, filepath.Dir(ofCopy.dir), "t-0"); got != (start > 0) {
			t.Errorf("epochs from offset %d: in question in the result of a copy: %v", start, got)
		}
		inSource := hasLostLogStart(t, asLogDir(t, dir), "t-0")
		request := Request{OutDir: filepath.Join(t.TempDir(), "out")}
		err := call{Paths: []string{dir}, Request: request}.run(t.Context(), nil, new(result).tell)
		inResult := hasLostLogStart(t, request.OutDir, "t-0")
		if want := start > 0; inSource != want || inResult != want || (err != nil) != want {
			t.Errorf("epochs from offset %d: in question in the source %v, in the result %v; %v", start, inSource, inResult, err)
		}
	}
}
