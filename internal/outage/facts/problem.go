package facts

import (
	"cmp"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

// Problem is a fault of a replica or of a log dir itself, with its effect on the next startup.
type Problem struct {
	Partition string // name of the directory; "" for a log dir itself
	Path      string
	Code      finding.Code
	Severity  finding.Severity
	// Records and Bytes are how much data is at stake, −1 if unknown. That data has the offsets from FirstOffset
	// to LastOffset.
	Records, Bytes          int64
	FirstOffset, LastOffset int64
	Copies                  evidence.Copies // the leader, the ISR and the other replicas, by the cluster's metadata

	LogDir  *LogDir
	Replica *Replica         // nil for a log dir itself
	Finding *finding.Finding // never nil; made from the simulated startup if only that shows the problem
	// FailsStartup means that the broker, its log dir or the partition doesn't come up.
	FailsStartup bool
	// TruncatedAtStartup means that the log ends here after startup, so a follower fetches the rest
	// again. Otherwise the damage remains.
	TruncatedAtStartup bool
	// Lost means that the next startup removes intact records, or that new records
	// get the offsets of missing ones.
	Lost bool
	// Harmless means that startup repairs the damage without a loss, or never reads it.
	Harmless bool
}

// NewProblem returns a problem of a file outside the partitions. The caller sets its effect on startup.
func NewProblem(f *finding.Finding) *Problem {
	return &Problem{
		Path: f.File, Code: f.Code, Severity: f.Severity, Finding: f, Records: f.Records(), Bytes: -1, FirstOffset: f.Offset, LastOffset: f.LastOffset,
		Copies: evidence.Copies{Leader: -1},
	}
}

// NewProblem returns a problem of the replica. The caller sets its effect on startup.
func (r *Replica) NewProblem(f *finding.Finding) *Problem {
	p := NewProblem(f)
	p.Partition, p.Path, p.LogDir, p.Replica, p.Copies = r.DirName(), r.Path, r.LogDir, r, r.Copies
	return p
}

// DirName returns the name of the replica's directory. The path may be "." or a link, so it prefers the parsed name if
// that is exactly TOPIC-PARTITION, without a suffix such as -delete (a Marker).
func (r *Replica) DirName() string {
	if r.Name.Canonical && r.Name.Marker == logdir.NoMarker {
		return r.Name.String()
	}
	return filepath.Base(r.Path)
}

// Add adds a problem. The report only lists the worst of each replica; see Replica.ProblemsThatMatter.
func (s *Report) Add(p *Problem) {
	if p.Replica != nil {
		p.Replica.reported = append(p.Replica.reported, *p)
	}
	switch r := p.Replica; {
	case r == nil:
		s.Problems = append(s.Problems, p)
	case r.worstProblem == nil:
		r.worstProblem, s.Problems = p, append(s.Problems, p)
	case p.outranks(r.worstProblem):
		*r.worstProblem = *p // this also replaces it in s.Problems, which has the same pointer
	}
}

// outranks compares two problems of one replica. All errors of the file at which the load fails count as FailsStartup, so
// among those, the one that the broker throws its exception for comes first.
func (p *Problem) outranks(other *Problem) bool {
	failInOneFile := p.FailsStartup && other.FailsStartup && p.Finding.File == other.Finding.File
	if failInOneFile && p.isThrown() != other.isThrown() {
		return p.isThrown()
	}
	// Among faults of indexes, choose the most harmful, under the code by which sanity-check sums up its file.
	areOfIndexes := p.Code.Area() == finding.AreaIndex && other.Code.Area() == finding.AreaIndex
	if areOfIndexes && compareUrgency(p, other) == 0 {
		return cmp.Or(order.TrueFirst(p.Lost, other.Lost), faults.WorstFirst(p.Finding, other.Finding)) < 0
	}
	return Compare(p, other) < 0
}

func (p *Problem) isThrown() bool {
	prediction := p.Replica.Prediction
	if prediction == nil || prediction.Failure == nil {
		return false
	}
	// All faults of an index share this harm, but only one fault of a log has it.
	isBlamed := p.Code.Class().HarmsLog() && p.Finding.Does(finding.StartupFails)
	return isBlamed || p.Code == startup.Code(prediction.Failure.Reason)
}

// Compare puts the worse problem first: harmful before harmless, errors before warnings, then what keeps the broker
// from starting, and later by the records at stake.
func Compare(a, b *Problem) int {
	return cmp.Or(
		compareUrgency(a, b),
		order.TrueFirst(a.OfBroker(), b.OfBroker()),
		// A broker reads meta.properties before any other file, and kafsck needs it to tell which partitions belong there.
		order.TrueFirst(a.Code == finding.MetaPropertiesMalformed, b.Code == finding.MetaPropertiesMalformed),
		order.TrueFirst(a.Partition != "", b.Partition != ""),
		// Indexes come after other files, because an index can't be rebuilt while its log is damaged.
		order.TrueFirst(a.Code.Area() != finding.AreaIndex, b.Code.Area() != finding.AreaIndex),
		cmp.Compare(b.Records, a.Records),
		cmp.Compare(a.Partition, b.Partition),
		cmp.Compare(a.Path, b.Path),
		order.TrueFirst(a.Lost, b.Lost),
		cmp.Compare(a.Code, b.Code))
}

func compareUrgency(a, b *Problem) int {
	return cmp.Or(
		order.TrueFirst(!a.Harmless, !b.Harmless),
		cmp.Compare(b.Severity, a.Severity),
		order.TrueFirst(a.FailsStartup, b.FailsStartup))
}

// Absent reports whether the problem is about a replica whose directory is missing.
func (p *Problem) Absent() bool {
	return p.Replica != nil && p.Replica.LogDir != nil && p.Replica.Partition == nil
}

// OfBroker reports whether the problem is a mismatch between an intact log dir and its broker's id, mode,
// release or settings. The problems of its partitions may be mere consequences of that.
func (p *Problem) OfBroker() bool { return p.Partition == "" && p.Code.Area() == finding.AreaStart }
