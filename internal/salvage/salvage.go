package salvage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/ratelimit"
	"github.com/kafsck/kafsck/internal/salvage/rescue"
)

// Options configure how segments are written.
type Options struct {
	// SegmentBytes is segment.bytes: the size at which a segment is rolled.
	SegmentBytes int64
	// Interval is index.interval.bytes, MaxIndexSize segment.index.bytes.
	Interval     int64
	MaxIndexSize int
	// Heal repairs damaged batches if the result can be proved.
	Heal bool
	// unproved also yields damaged batches whose records can all be read.
	unproved bool
	// Reading, if not nil, wraps each log that a salvage reads.
	Reading ratelimit.Reading
	// Tell is called with each object of the report: *Salvaged, *Left,
	// *Decision, *Gap, *Written, *Summary.
	Tell func(object any) error
	// Exit returns the exit code for the summary. It depends on whether a part
	// could not be read, and whether anything was damaged or is missing.
	Exit func(unread, damaged bool) int
}

// DefaultOptions returns the broker's defaults.
func DefaultOptions() Options {
	return Options{SegmentBytes: 1 << 30, Interval: 4096, MaxIndexSize: 10 << 20, Exit: func(bool, bool) int { return 0 }}
}

// manifestSuffix is the suffix of a partition's manifest.
const manifestSuffix = ".manifest.ndjson"

// Owns reports whether a name in the output directory is one that a salvage of
// these partitions uses.
func Owns(request *Request, jobs []Job) func(name string) bool {
	return func(name string) bool {
		if name := strings.TrimSuffix(name, manifestSuffix); len(request.Carve) > 0 &&
			(name == request.As || name == Searched || strings.HasPrefix(name, defaultTopic+"-")) {
			return true
		}
		for i := range jobs {
			if name == jobs[i].Name || name == jobs[i].Name+manifestSuffix {
				return true
			}
		}
		return rescue.Owns(name)
	}
}

// ErrDone means that an earlier run completed the partition.
var ErrDone = errors.New("done by an earlier run")

// Run salvages one partition into out. If it fails or is interrupted, nothing
// of the partition remains. The summary is reported last.
func Run(ctx context.Context, job *Job, out *place.Dir, o Options) (*Summary, error) {
	if done, err := out.Has(job.Name); err != nil || done {
		if done {
			err = ErrDone
		}
		return nil, err
	}
	if err := out.Drop(job.Name + manifestSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	set, err := out.Begin(job.paths()...)
	if err != nil {
		return nil, err
	}
	manifest, err := set.Create(job.Name + manifestSuffix)
	if err != nil {
		return nil, errors.Join(err, set.Discard())
	}
	r := newRun(job, set, o)
	r.report.tell = func(object any) error {
		line, err := json.Marshal(object)
		if err != nil {
			return err
		}
		if _, err := manifest.Write(append(line, '\n')); err != nil {
			return err
		}
		if o.Tell != nil {
			return o.Tell(object)
		}
		return nil
	}
	if err = r.run(ctx); err == nil {
		err = set.Commit(nil)
	}
	if err != nil {
		return nil, errors.Join(err, set.Discard())
	}
	return &r.report.summary, nil
}

// paths returns the paths of all copies; the result gets the owner of the
// first.
func (j *Job) paths() []string {
	var paths []string
	if j.Fit != nil {
		paths = append(paths, j.Fit.Path)
	}
	for i := range j.Replicas {
		paths = append(paths, j.Replicas[i].Path)
	}
	return paths
}

// run is the work on one partition.
type run struct {
	job     *Job
	set     *place.Set
	report  *reporter
	writer  *writer
	merger  *merger
	batches leaderepoch.Builder
	passed  map[string]bool // files already reported as left out
	samples sampler         // of a carved partition
	ended   outcomes        // of transactions
	missing []evidence.Missing
}

// restarts reports whether the leader epochs begin at 0 again.
func (r *run) restarts() bool { return r.job.Fit != nil && r.job.Fit.Restart }

// carved reports whether it is unknown whose log it is.
func (j *Job) carved() bool { return j.Replicas[0].carved != nil }

// replicas returns how many copies of the partition there are.
func (j *Job) replicas() int {
	n := 0
	for i := range j.Replicas {
		if !j.Replicas[i].further {
			n++
		}
	}
	return n
}

func newRun(job *Job, set *place.Set, o Options) *run {
	r := &run{job: job, set: set, report: &reporter{name: job.Name}}
	directory := ""
	if set != nil {
		directory = set.Path(job.Name)
	}
	r.report.summary = Summary{
		Type: "salvage-summary", Partition: job.Name, Directory: directory,
		Replicas: job.replicas(), FirstOffset: -1, LogEndOffset: -1, LogStartOffset: Offset(job.LogStart),
	}
	r.writer = newWriter(set, job.Name, o, r.report)
	return r
}

func (r *run) run(ctx context.Context) error {
	defer r.close()
	if err := r.open(ctx); err != nil {
		return err
	}
	r.writer.bases = r.job.Replicas[0].bases()
	if logs := r.merger.streams[0].logs; len(logs) > 0 && logs[len(logs)-1].named {
		r.writer.newest = logs[len(logs)-1].base
	}
	r.missing = r.job.missing()
	if err := r.copyBatches(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := r.writer.finish(); err != nil {
		return err
	}
	if err := errors.Join(r.carry(), r.carryController(ctx)); err != nil {
		return err
	}
	r.otherFiles()
	r.report.flush()
	r.summarize()
	return r.report.err
}

// open opens the files as they are now.
func (r *run) open(ctx context.Context) error {
	r.merger = new(merger)
	if err := r.job.hold(); err != nil {
		return err
	}
	return r.openStreams(ctx)
}

// close closes everything that open opened, even if that failed.
func (r *run) close() {
	r.merger.finish()
	closeAll(r.job.Replicas)
}

func (r *run) openStreams(ctx context.Context) error {
	r.merger = &merger{
		left:    func(s *stream, l *Left) { r.report.left(s.number, l) },
		decided: r.report.decided,
	}
	logs := 0
	for i := range r.job.Replicas {
		replica := &r.job.Replicas[i]
		s := &stream{name: replica.Path, number: i, logs: replica.logs(), further: replica.further, picture: replica.picture, left: r.merger.left, reading: r.writer.options.Reading, heal: r.writer.options.Heal, unproved: r.writer.options.unproved}
		logs += len(s.logs)
		if len(r.job.Replicas) > 1 {
			var checkpoint *logdir.Entry
			if replica.partition != nil {
				checkpoint = replica.partition.LeaderEpochs
			}
			var err error
			if s.history, err = readHistory(ctx, checkpoint, s); err != nil {
				return err
			}
		}
		r.merger.streams = append(r.merger.streams, s)
	}
	if logs == 0 {
		return noSegments(&r.job.Replicas[0])
	}
	r.merger.chooseAuthority()
	for _, s := range r.merger.streams {
		s.start(ctx)
	}
	return nil
}

// noSegments returns the error for a replica without logs, with a hint what to
// read instead.
func noSegments(r *Replica) error {
	waiting := func(e logdir.Entry) bool { return e.File.Kind == logdir.KindLog && e.File.Suffix == logdir.Deleted }
	if r.partition != nil && slices.ContainsFunc(r.partition.Leftovers, waiting) {
		return fmt.Errorf("%s: has no segments in use; to salvage deleted segments, name the files: *.log.deleted", r.Path)
	}
	return fmt.Errorf("%s: has no segments", r.Path)
}

func (r *run) summarize() {
	s := &r.report.summary
	s.Segments = r.writer.segments
	if r.writer.start >= 0 {
		s.LogEndOffset = Offset(r.writer.end)
	}
	s.TailDamaged = true
	unread := false
	for i, stream := range r.merger.streams {
		s.TailDamaged = s.TailDamaged && (stream.lost || r.job.Replicas[i].further)
		s.Unreadable += stream.ioErrors
		s.Healable.Batches += stream.healable.Batches
		s.Healable.Records += stream.healable.Records
		unread = unread || stream.failure != nil
	}
	if r.writer.start >= 0 && !s.TailDamaged {
		r.lost(r.writer.end, math.MaxInt64, false)
	}
	r.ended.lose(math.MaxInt64)
	s.Undecided = r.ended.undecided
	s.Exit = r.writer.options.Exit(unread, s.Left.Ranges > 0 || s.Conflicts > 0 || s.Gaps > 0 || s.Healed > 0)
	r.report.say(s)
}
