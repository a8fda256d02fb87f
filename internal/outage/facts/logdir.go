package facts

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// This file fills the Report from the results of the file check.

// LogDir is a log dir before the next startup.
type LogDir struct {
	Path string
	// Evidence is what the log dir's own files show: its listing, its checkpoints, its broker and its cluster.
	Evidence *evidence.Dir
	// FullyChecked is false if only some partitions in it were checked, and not its own files.
	FullyChecked bool
	// OutsideLogDir means that this is just the parent directory of a given partition, and not a broker's log dir.
	OutsideLogDir bool
	// HasCopies means that the partitions here are copies, such as a folder of fixtures.
	HasCopies bool
	// Census names the source that lists the partitions which belong here. New means that no file shows
	// that a node has run on this log dir, although partitions may have been copied into it.
	Census Census
	New    bool
	// Place says how the broker was left.
	Place situation.Place
	// Clean means that the broker starts as after a clean shutdown.
	Clean bool
	// PowerCut says whether a crash has taken records from the logs here.
	PowerCut PowerCut
	// Refusal stops the broker before it loads any partition here.
	Refusal *startup.Failure
	// Findings are all those outside the partitions.
	Findings []*finding.Finding
	// Replicas are the partitions in it that the user selected, and then those whose directories are missing.
	Replicas []*Replica
	// Excuse says why other directories are missing without being among the Replicas. It is 0 if there are none.
	Excuse evidence.Excuse

	unchosen          []*Replica                 // the other partitions that serve as evidence; see unchosen.go
	unverified        []finding.Finding          // conditions for startup that the files can't confirm
	missingPartitions []*evidence.PartitionState // partitions that belong here, but have no directory
}

// Replica is one partition directory: what is wrong with it, what the next startup does
// with it, and who has another copy.
type Replica struct {
	Path   string
	LogDir *LogDir
	// Name is the parsed name of the directory: the partition, and perhaps a marker.
	Name logdir.PartitionDir
	// Partition is nil if the directory doesn't exist or can't be listed.
	Partition *logdir.Partition
	// Findings are all results of the check, including purely informational ones.
	Findings []*finding.Finding
	// Skipped are the offsets that a check in depth has left out.
	Skipped offsets.Spans
	// Prediction is the result of simulating the broker's startup on this directory. It is nil if there is an Err, or
	// if a full check shows that the log loads as it is. It doesn't depend on a Refusal of the log dir.
	Prediction *startup.Prediction
	// State is what the files show together, such as missing offsets and whether startup keeps the directory.
	State *evidence.PartitionState // nil if the directory can't be listed
	Err   error                    // why startup can't be predicted
	// MayNotLoad means that the group coordinator may fail to load the log, perhaps only because of its damage.
	MayNotLoad bool
	// Load is what a coordinator makes of the log after startup. It is "" for other topics, and if that is unknown.
	Load   topiclog.Load
	Copies evidence.Copies // the leader, the ISR and the other replicas, according to the metadata
	// LostEnd means that the only damage of the log is an end that a crash has taken; see package crash.
	LostEnd bool
	// EndIsTorn means that a crash has left a part of a batch at the end of the log, or zeros that may have replaced batches.
	// Unlike LostEnd, it doesn't depend on the other damage of the log.
	EndIsTorn bool
	// UnreadableEnd is the finding about such an end, or nil. Unlike EndIsTorn, it also counts other bytes after the last
	// intact batch of a crashed replica, such as the stale content of the disk.
	UnreadableEnd *finding.Finding
	// Consumed are the offsets in a LostEnd which a group has read. A repair gives them up, so that the group stays in range.
	Consumed offsets.Spans
	// RoomForMarkers has an offset for each transaction that is open at an end which all replicas lack. A repair
	// needs them for its markers, so it gives them up even if fewer offsets are proved to be lost.
	RoomForMarkers offsets.Spans
	// Abandoned is set if a repair must end transactions, although it gives up no offset of this log.
	Abandoned *Abandoned
	// EndedOnRequest are finished transactions whose markers a repair only writes if the operator names their outcomes,
	// because no file proves those.
	EndedOnRequest []*Unfinished
	// EndedIfOnlyBroker are like those, but a repair may only write their markers if there is no other broker, which no file shows.
	EndedIfOnlyBroker []*Unfinished
	// endsBeforeMarker means that the log lacks a marker which no restart can have skipped, so it may lack records too.
	endsBeforeMarker bool
	// isDeletionAccepted means that the operator has named the partition with --accept-deletion.
	isDeletionAccepted bool
	// Expires is set if retention deletes all records right after startup.
	Expires *finding.Finding
	// ExpiresEarly is set instead if a wrong .timeindex makes retention delete records that haven't expired.
	ExpiresEarly *EarlyExpiry
	// RetentionGuess is what these two predictions assume.
	RetentionGuess RetentionGuess
	// TimeUnit is set if the check has seen a timestamp that isn't in milliseconds.
	TimeUnit timeunit.Unit
	// Hanging is set on one replica of a partition in which a transaction will never end.
	Hanging *Hanging

	remnant      remnant // of a LostEnd
	raisedEpochs []txnstate.Seen
	unfinished   []*Unfinished // nil until Report.Unfinished is asked
	worstProblem *Problem
	reported     []Problem                    // all that Report.Add has got
	decisions    map[string]*startup.Decision // what startup does with each file, according to Prediction
}

// Problem returns the worst problem of the replica, or nil.
func (r *Replica) Problem() *Problem { return r.worstProblem }

// NeedsNewerRelease reports whether the Kafka release in --kafka-version can't read intact batches of the replica.
// The check shows that for the batches that it reads, and the simulated startup for those that it would lose.
func (r *Replica) NeedsNewerRelease() bool {
	losesBatches := r.Prediction != nil && r.Prediction.FormatTooNew
	return losesBatches || slices.ContainsFunc(r.Findings, finding.NeedsNewerRelease)
}

// dirOf returns the entry for a log dir, and creates it if necessary. listing is nil for the parent directory of a
// partition that isn't in a log dir.
func (s *Report) dirOf(listing *logdir.Dir, path string) *LogDir {
	files := s.store.DirEvidence(listing)
	path = cmp.Or(files.Path, path) // prefer the log dir's own path, because path may go through a link
	if i := slices.IndexFunc(s.Dirs, func(d *LogDir) bool { return d.Evidence == files && (listing != nil || d.Path == path) }); i >= 0 {
		return s.Dirs[i]
	}
	d := &LogDir{Path: path, Evidence: files, OutsideLogDir: listing == nil, Clean: files.CleanShutdown && !s.options.Unclean}
	d.Place = files.Place
	d.HasCopies = hasCopies(listing, files)
	if len(s.Dirs) == 0 {
		s.BrokerID = files.NodeID()
	} else if files.NodeID() != s.BrokerID {
		const severalBrokers = -1
		s.BrokerID = severalBrokers
	}
	s.Dirs = append(s.Dirs, d)
	s.BrokerRunning = s.BrokerRunning || files.BrokerRunning
	stoppedCleanly := d.Clean || needsNoShutdownMarker(listing, files)
	s.Clean = s.Clean && stoppedCleanly
	return d
}

// OnlyCopies reports whether all partitions are copies, so that no broker is going to start on them.
func (s *Report) OnlyCopies() bool {
	return len(s.Dirs) > 0 && !slices.ContainsFunc(s.Dirs, func(d *LogDir) bool { return !d.HasCopies })
}

// hasCopies reports whether a directory, which may be nil, only has partitions that no broker is known to load. With
// a metadata log, a checkpoint or a broker's configuration, it may be a log dir that is being restored.
func hasCopies(listing *logdir.Dir, files *evidence.Dir) bool {
	if listing == nil {
		return true
	}
	mayBeOfBroker := situation.IsInUse(listing) || listing.OfBroker() || files.Broker.Config != nil
	return len(listing.Partitions) > 0 && !mayBeOfBroker
}

// needsNoShutdownMarker reports whether a log dir shows no sign of a crash, although it has no .kafka_cleanshutdown. A
// controller writes no such file, and a new disk has none. A crash leaves .lock.
func needsNoShutdownMarker(listing *logdir.Dir, files *evidence.Dir) bool {
	if listing == nil || listing.Lock != nil {
		return false
	}
	return files.OnlyMetadata() || len(listing.Partitions) == 0
}

// addDir adds the result of checking a log dir's own files.
func (s *Report) addDir(u *checks.Surveyed) {
	d := s.dirOf(u.Dir, u.Path)
	d.FullyChecked = true
	d.Refusal = startup.Refusal(u.Dir)
	d.unverified = u.Doubts
	d.missingPartitions = u.Absent
	// A Refusal is caused by a bad meta.properties, or by a directory that isn't named like a partition. If
	// meta.properties is intact, the cause is such a directory, which is harmless where no partitions are loaded.
	if files := d.Evidence; files.OnlyMetadata() && files.MetaProperties != nil {
		d.Refusal = nil
	}
	s.Unverified = append(s.Unverified, u.Doubts...)
	for _, f := range u.Findings {
		if f.Code == finding.RecordsMissing && !isInTargetOfMove(f) {
			continue // it concerns a missing replica, which addMissingPartitions reports
		}
		if f.Code == finding.Unsupported && d.Refusal != nil && d.Refusal.File == f.File {
			d.Refusal = nil // a newer broker may accept it
		}
		d.Findings = append(d.Findings, f)
		if p := d.problemOf(f); p != nil {
			s.Add(p)
		}
	}
}

func isInTargetOfMove(f *finding.Finding) bool {
	name, _ := logdir.PartitionOf(f)
	return name.Marker == logdir.Future
}

// addPartition adds the result of checking one partition directory.
func (s *Report) addPartition(ctx context.Context, u *checks.Surveyed) {
	p := u.Partition
	d := s.dirOf(p.LogDir(), logdir.Parent(p.Path))
	parsedName := p.ParsedName
	r := &Replica{
		Path: u.Path, LogDir: d, Name: parsedName, Partition: p, Findings: u.Findings,
		Prediction: u.Plan, State: u.Account, Err: u.PlanErr, MayNotLoad: u.MayNotLoad,
		raisedEpochs: u.RaisedEpochs,
	}
	r.isDeletionAccepted = s.options.AcceptsDeletion != nil && s.options.AcceptsDeletion(parsedName)
	if r.Skipped = u.Skipped; r.Skipped != nil {
		s.partlyRead[topicPartitionOf(r.Name)] = true
	}
	for i := range p.Segments {
		if segment := &p.Segments[i]; segment.Log != nil {
			s.LogBytes += segment.Log.Size
			s.advanceLastWrite(d, segment)
		}
	}
	if remote := s.store.Bounds(p); remote.Tiered() && !r.Name.Marker.IsDeleteOrStray() {
		s.Tiered++
		if remote.Unverified() != nil {
			s.UploadsUnverified++
		}
	}
	s.checkPlace(r)
	r.predictDuplicateFailure()
	s.classifyEnd(r)
	s.noteLimits(u)
	s.noteUndecoded(r)
	s.noteUnknownVersion(r)
	r.Load = s.predictLoad(ctx, r)
	r.TimeUnit = reportedTimeUnit(r.Findings)
	s.forecastRetention(r)
	s.countDropped(ctx, r) // if the broker discards this directory, its finding says how many records that loses
	s.add(r)
}

// noteUnknownVersion doubts that a coordinator loads a record which only a newer release can have written. It is no
// problem, because the log may be intact.
func (s *Report) noteUnknownVersion(r *Replica) {
	for _, f := range r.Findings {
		if f.Code == finding.RecordUndecodable && f.Severity == finding.Warning && r.loadedAsPartition() {
			doubt := *f
			doubt.Message = "the groups in " + r.Path + " may not work: " + f.Message
			s.AddUnverified(r.LogDir, doubt)
		}
	}
}

// addUnlisted adds a partition directory that can't be listed.
func (s *Report) addUnlisted(path string, err error) {
	parent := logdir.Parent(path)
	r := &Replica{Path: path, LogDir: s.dirOf(s.store.FS().ListLogDir(parent), parent), Err: err}
	r.Name, _ = logdir.ParsePartitionDir(filepath.Base(path))
	r.LogDir.Replicas = append(r.LogDir.Replicas, r)
	s.Replicas++
}

// add adds a replica to the report. It passes the replica's problems to s.Add, which keeps only the worst.
func (s *Report) add(r *Replica) {
	const unknownLeader = -1
	r.Copies.Leader = unknownLeader
	if r.Name.Marker == logdir.NoMarker {
		r.Copies = r.LogDir.Evidence.Copies(r.Name.Topic, r.State.TopicID, r.Name.Partition)
	}
	if r.existed() {
		s.Replicas++
	}
	r.LogDir.Replicas = append(r.LogDir.Replicas, r)
	s.replicas[r.key()] = append(s.replicas[r.key()], r)
	for _, p := range r.Problems() {
		r.ExpiresEarly.escalate(p)
		// An incomplete last batch or trailing zeros are what a crash leaves. If startup repairs that
		// without a loss (Harmless), it is only listed for a partition whose logs were read in depth.
		isCrashTail := p.Code.IsTail() || p.IsLostEnd()
		harmlessCrashTail := p.Harmless && isCrashTail && !r.LogDir.HasCopies
		if !harmlessCrashTail || s.InDepth(r.Name) {
			s.Add(p)
		}
	}
}

// existed reports whether a replica counts as a partition directory. A missing directory only counts if it has a
// finding, that is, if some other file shows that it had records.
func (r *Replica) existed() bool { return r.Partition != nil || r.Err != nil || len(r.Findings) > 0 }

// checkPlace objects to a partition in a directory that the broker only uses for its metadata log.
func (s *Report) checkPlace(r *Replica) {
	files := r.LogDir.Evidence
	isInUse := !r.Name.IsMetadata() && !r.Name.Marker.IsDeleteOrStray() && r.State.StartupAction == evidence.Stays
	hasOtherLogDirs := files.Broker.HasAllDirsFromConfig && len(files.Broker.Dirs) > 1
	if r.LogDir.FullyChecked && !files.BrokerRunning && isInUse && hasOtherLogDirs && files.OnlyMetadata() {
		s.MarkUnverified(finding.NeedsAllPartitions, r.Path+" is in metadata.log.dir, where the broker doesn't look for partitions")
	}
}
