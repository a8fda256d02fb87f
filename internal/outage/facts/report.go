package facts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/sanity"
)

// This file builds the Report on which the commands status, recovery and repair rely. The "chosen" partitions are those
// that these paths and flags such as --topic select.

// Depth is how much is read.
type Depth uint8

// The depths.
const (
	Auto  Depth = iota // Full up to FullUpTo, else Quick
	Quick              // what startup reads, all indexes, and the ends of all logs
	Full
)

// FullUpTo is the size of the chosen logs, in bytes, up to which Auto reads everything.
const FullUpTo = 256 << 20

// Options say how much to read, and which kind of startup to predict.
type Options struct {
	Depth Depth
	// Deepening, if not nil, names partitions to read in depth, and takes all other results from the report of an
	// earlier quick check.
	Deepening *Deepening
	// Only, if not nil, chooses the partitions to read. The log dirs are read as always.
	Only func(logdir.PartitionDir) bool
	// Within, if not nil, limits a Full check as in checks.Survey.
	Within func(*logdir.Partition) offsets.Spans
	// Doing names the check in the progress bar, if "checking" doesn't fit.
	Doing string
	// Forecast also collects what Report.Forecast needs: the simulated startup of every partition. A partition
	// directory that was given without its log dir is then loaded as after a crash, and that log dir isn't
	// checked.
	Forecast bool
	// Unclean and NoRecoveryPoint ignore the clean-shutdown marker and the recovery points.
	Unclean, NoRecoveryPoint bool
	// HasPeers means that the operator has shown that the cluster has other brokers, with their digests or their leaders.
	HasPeers bool
	// AssignmentOf, if not nil, says what sources outside the log dirs know about a partition whose lines may be stale.
	AssignmentOf func(node int32, name logdir.PartitionDir) Assignment
	// MayBeLedElsewhere, if not nil, reports whether those sources show that a broker other than some nodes may lead a partition.
	MayBeLedElsewhere func(name logdir.PartitionDir, nodes []int32) bool
	// NeedsOutcomes looks up the open transactions even in a quick check, however old they are, and however large the
	// coordinators' logs are.
	NeedsOutcomes bool
	// HasOutcome, if not nil, reports whether the operator has chosen the outcome of the transaction that begins at an offset.
	HasOutcome func(name logdir.PartitionDir, firstOffset int64) bool
	// AcceptsDeletion, if not nil, reports whether the operator lets startup remove a -delete directory.
	AcceptsDeletion func(logdir.PartitionDir) bool
	// Each, if not nil, gets all findings in the order of sanity-check.
	Each func(*finding.Finding) error
	// Tap, if not nil, returns a function that receives each batch that the check reads in a partition.
	Tap func(*logdir.Partition) checks.Tap
}

// Report is the status of all log dirs together.
type Report struct {
	// Digested are the brokers on other machines, whose replicas are known from a summary file (a digest).
	Digested []int32
	// Compared has the results of comparing the replicas of each partition with each other.
	Compared

	Dirs []*LogDir
	// BrokerID is the owner of all log dirs, −1 if they belong to several brokers.
	BrokerID int32
	// Objections are the preconditions of a safe startup that are false or unverified, for a reason that doesn't
	// belong to one replica.
	Objections []Objection
	// Problems has the worst problem of each partition, and all problems of the log dirs, the worst first.
	Problems []*Problem
	// Unverified are reasons not to start the broker that the given files can neither confirm nor rule out.
	Unverified []finding.Finding
	// Stranded are the groups that can't continue after a startup without a repair. AllGroupsRead means that the
	// check has read all partitions of __consumer_offsets for that.
	Stranded      []groups.Continuation
	AllGroupsRead bool
	// LockedOut are the transactional producers that can no longer write, by their transactional id.
	LockedOut []LockedOut
	// Incomplete is nil unless a lost end may have broken committed transactions apart.
	Incomplete *Incomplete
	// Skipped are the rules that didn't run because of the size of the logs, in alphabetical order.
	Skipped []SkippedCheck
	// Replicas is the number of partition directories, also of those that are lost.
	Replicas int
	// Unchosen counts the partitions in the log dirs that weren't chosen. Tiered counts those with offsets in
	// remote storage.
	Unchosen, Tiered int
	// UploadsUnverified counts the tiered partitions with offsets that aren't known to have been uploaded.
	UploadsUnverified int
	Checked           sanity.Summary // the totals of the check
	BrokerRunning     bool           // whether a broker is running on one of the log dirs
	Clean             bool           // whether all were stopped cleanly
	LastWrite         time.Time      // when a broker last wrote a segment
	// LogBytes is the size of all logs, ReadBytes how much of that was read.
	LogBytes, ReadBytes int64
	// Unread are the errors of files that could not be read.
	Unread []error

	store        *store.Store
	options      Options
	checkResults []*checks.Surveyed // one for each log dir and each partition
	replicas     map[key][]*Replica
	tappedGroups *groups.Tapped
	progress     map[topicPartition][]*groups.Progress
	commits      map[topicPartition][]*groups.Offset // including those of open transactions
	coordinators map[string]*coordinators            // by cluster id
	partlyRead   map[topicPartition]bool             // some replica has Skipped offsets
}

// key identifies the replicas of the same partition.
type key struct {
	id        statefile.UUID
	name      string
	partition int32
}

func (r *Replica) key() key {
	k := key{name: r.Name.Topic, partition: r.Name.Partition}
	switch a := r.State; {
	case r.Name.IsMetadata(), r.LogDir.Evidence.Cluster == nil:
		// Match by name alone. The metadata log needs no id. And without the cluster's metadata, a replica that
		// has lost its id must still get the same key as the other replicas.
	case a.TopicID == statefile.ZeroUUID && a.Topic != nil:
		k.id = a.Topic.ID
	default:
		k.id = a.TopicID
	}
	return k
}

// Read diagnoses the log dirs and partitions of a store. If ctx ends during the check, the error contains the report
// so far.
func Read(ctx context.Context, s *store.Store, o Options) (*Report, error) {
	for _, t := range s.Targets() {
		if t.File != nil {
			return nil, fmt.Errorf("%s: this command needs a log dir or a partition directory, not a single file", t.Path)
		}
	}
	if o.Depth == Auto {
		o.Depth = depthFor(s)
	}
	r := &Report{BrokerID: -1, Clean: true, Unread: slices.Clone(s.PathErrors()), store: s, options: o, replicas: map[key][]*Replica{}}
	r.partlyRead = make(map[topicPartition]bool)
	// A forecast simulates the load of every partition (Plans), and assumes a crash for one that was named by itself
	// (CrashAlone). Any other report also checks the log dirs around such partitions (Around).
	survey := checks.Survey{Quick: o.Depth == Quick, Around: !o.Forecast, Plans: o.Forecast, CrashAlone: o.Forecast, Unclean: o.Unclean, NoRecoveryPoint: o.NoRecoveryPoint}
	survey.BeforeStartup = true
	r.tappedGroups = groups.NewTapped(ctx, s)
	survey.Tap = func(p *logdir.Partition) checks.Tap { return r.tap(ctx, p) }
	survey.Phase.Doing = cmp.Or(o.Doing, "checking")
	defer s.FS().Progress().BeginPhase(progress.Phase{})
	survey.Only = o.Only
	survey.Within = o.Within
	survey.WithLogDirs = true // check the log dirs' own files even if Only is set
	see := func(u *checks.Surveyed) error { return r.addCheckResult(ctx, u) }
	var err error
	if o.Deepening != nil {
		r.Checked, err = o.Deepening.run(ctx, s, survey, see)
	} else {
		r.Checked, err = sanity.In(s).Survey(ctx, survey, see)
	}
	if ctx.Err() != nil {
		return nil, Interrupted(r, ctx.Err())
	} else if err != nil {
		return nil, err
	}
	for _, d := range r.Dirs {
		if !s.SelectsAllOf(d.Evidence.Listing) {
			r.Unchosen += max(0, len(d.Evidence.Listing.Partitions)-len(d.Replicas))
		}
		r.addMissingPartitions(d)
	}
	s.FS().Progress().BeginPhase(progress.Phase{Doing: "checking transactions and groups"})
	r.findDivergedMetadataLogs(ctx)
	r.checkApplications(ctx)
	r.ReadBytes = r.LogBytes
	if !r.Full() {
		r.ReadBytes = min(r.LogBytes, s.FS().Counts().Bytes)
	}
	// These are the settings in server.properties whose values can't be parsed.
	for _, p := range s.Unparsed() {
		if !strings.Contains(p.Value, "${") { // else a config provider has the value
			// This adds one of the Objections: it is unverified that the broker can load its files.
			r.MarkUnverified(finding.NeedsLoadableFiles, fmt.Sprintf("the broker refuses %s=%q in its configuration", p.Key, p.Value))
		}
	}
	slices.SortStableFunc(r.Problems, Compare)
	return r, nil
}

// checkApplications finds what producers and consumers will meet after startup. These rules compare different partitions.
func (s *Report) checkApplications(ctx context.Context) {
	s.coordinators = map[string]*coordinators{}
	s.addUnchosen(ctx)
	s.findIndexedAbortsPastEnds(ctx)
	for _, d := range s.Dirs {
		d.PowerCut = s.powerCutOf(ctx, d)
	}
	s.findLostMarkers(ctx)
	s.findStrandedGroups(ctx)
	s.findEndsThatApplicationsNeed(ctx)
	// All lost ends are known from here on.
	s.reserveRoomForMarkers(ctx)
	s.findHangingTransactions(ctx)
	s.findLockedOutProducers(ctx)
	s.findIncompleteTransactions(ctx)
}

// Stored returns an empty report, to which the caller adds the findings that an earlier full check has saved in a
// bundle. It has no access to the checked files.
func Stored() *Report { return &Report{BrokerID: -1, options: Options{Depth: Full}} }

// IsStored reports whether the report comes from Stored.
func (s *Report) IsStored() bool { return s.store == nil }

// OnlyFiles reports whether all targets are single files. No broker starts on those: only
// their damage can be known.
func OnlyFiles(s *store.Store) bool {
	return !slices.ContainsFunc(s.Targets(), func(t *logdir.Target) bool { return t.File == nil })
}

// depthFor resolves Auto to Full or Quick. It stops listing partitions as soon as their logs exceed FullUpTo.
func depthFor(s *store.Store) Depth {
	var size int64
	for p := range s.Partitions() { //nolint:errcheck // reported when the partition is read
		for _, log := range p.Logs() {
			size += log.AllocatedBytes
		}
		if size > FullUpTo {
			return Quick
		}
	}
	return Full
}

// addCheckResult adds the result of checking the next log dir or partition to the report.
func (s *Report) addCheckResult(ctx context.Context, u *checks.Surveyed) error {
	unread := len(s.Unread)
	s.checkResults = append(s.checkResults, u)
	for _, f := range u.Findings {
		if f.Code.Unchecked() { // the finding says that something could not be checked
			s.Unread = append(s.Unread, fmt.Errorf("%s: %s", f.File, strings.TrimPrefix(f.Message, f.File+": ")))
		}
		if s.options.Each != nil {
			if err := s.options.Each(f); err != nil {
				return err
			}
		}
	}
	if u.PlanErr != nil && len(s.Unread) == unread { // the simulation of startup failed, and no finding says why
		s.Unread = append(s.Unread, fmt.Errorf("%s: can't be predicted: %w", u.Path, u.PlanErr))
	}
	switch {
	case u.Unfinished: // the run was interrupted in this partition
		s.addUnfinished(u)
	case u.Dir != nil:
		s.addDir(u)
	case u.Partition != nil:
		s.tappedGroups.End(u.Path, u.Findings)
		s.addPartition(ctx, u)
	case len(s.Unread) > unread: // a partition directory that could not be listed
		s.addUnlisted(u.Path, s.Unread[unread])
	}
	return nil
}

// Full reports whether everything was read.
func (s *Report) Full() bool { return s.TriedFull() && len(s.Unread) == 0 }

// TriedFull reports whether the check was a full one, even if some files couldn't be read.
func (s *Report) TriedFull() bool { return s.options.Depth == Full }

// Partitions returns the available replicas of each partition, by topic and number. They
// include directories with a suffix such as -stray, and replicas whose directory is missing.
func (s *Report) Partitions() [][]*Replica { return sortedPartitions(s.replicas) }

func sortedPartitions(replicas map[key][]*Replica) [][]*Replica {
	keys := slices.SortedFunc(maps.Keys(replicas), func(a, b key) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.partition, b.partition), slices.Compare(a.id[:], b.id[:]))
	})
	all := make([][]*Replica, len(keys))
	for i, k := range keys {
		all[i] = replicas[k]
	}
	return all
}

// Unseen returns the brokers that have replicas of these partitions, and whose log dirs
// aren't available.
func (s *Report) Unseen() []int32 {
	nodes := make(map[int32]bool)
	for _, replicas := range s.replicas {
		for _, node := range replicas[0].Copies.Others { // the other brokers to which the metadata assigns it
			nodes[node] = true
		}
	}
	for _, d := range s.Dirs {
		delete(nodes, d.Evidence.NodeID())
	}
	for _, node := range s.Digested {
		delete(nodes, node)
	}
	return slices.Sorted(maps.Keys(nodes))
}
