package repair

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/logs"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Options are the inputs of a plan besides the log dirs: further copies, saved output of Kafka's
// tools, and the operator's decisions.
type Options struct {
	// Sources has the parsed content of the files named below, and the paths of further copies to read (--from), of the
	// copies that win a conflict (--prefer) and of new disks (--fill).
	survey.Sources
	// Digests are the paths of the files that summarise the replicas of brokers on other machines.
	Digests []string
	// LeadersFile is the path of the saved output of kafka-topics.sh --describe.
	LeadersFile string
	// QuorumFile is the path of the saved output of kafka-metadata-quorum.sh.
	QuorumFile string

	// Quick reads only the segments that a quick check, or another flag, gives a reason to read.
	Quick bool

	// AcceptLoss are patterns for the partitions whose missing records are given up.
	AcceptLoss []string
	// IgnoreLogStart are patterns for the partitions that keep their records even below the offset in a
	// log-start-offset-checkpoint.
	IgnoreLogStart []string
	// AcceptLogStart are the names of the partitions that take their log start offset from the leader epochs, if
	// log-start-offset-checkpoint has lost it.
	AcceptLogStart []string
	// AcceptDeletion are patterns for the partitions whose -delete directories startup may remove.
	AcceptDeletion []string
	// CatchUp are patterns for the partitions whose lagging replicas get the records of the others.
	CatchUp []string
	// Abort and Commit are transactions whose markers may be lost, and for which the operator has chosen that outcome.
	Abort, Commit []decision.TransactionID

	// These are the flags that the user typed, which the plan repeats in the commands that it suggests. SelectionFlags
	// select partitions, ReadingFlags are the others that "kafsck status" accepts too, and only "kafsck repair" accepts
	// DecisionFlags.
	SelectionFlags, ReadingFlags, DecisionFlags advice.Command

	// A repair plans and applies a second round if a step needs the result of another. lastRound is set in
	// that round, so that no step is put off again.
	lastRound bool
	// scratch makes a temporary file in the directory of the journal, which records the repair's changes. It is nil
	// without --apply.
	scratch func() (replay.Scratch, error)
}

// ReplaceLeadersPipe is for a --leaders argument that is a pipe, which can't be read again. It makes the
// suggested commands name a regular file instead, and returns that file's name.
func (o *Options) ReplaceLeadersPipe() string {
	o.renameAnswer("--leaders", advice.LeadersFile)
	o.LeadersFile = advice.LeadersFile
	return advice.LeadersFile
}

// ReplaceQuorumPipe is for a --quorum that was a pipe, which can't be read twice. It makes the suggested
// commands name a regular file instead, and returns that name.
func (o *Options) ReplaceQuorumPipe() string {
	o.renameAnswer("--quorum", suggest.QuorumFile)
	o.QuorumFile = suggest.QuorumFile
	return suggest.QuorumFile
}

// renameAnswer replaces the file name that follows a flag in o.ReadingFlags, which the suggested commands repeat.
func (o *Options) renameAnswer(flag, file string) {
	if i := slices.Index(o.ReadingFlags, advice.Literal(flag)); i >= 0 && i+1 < len(o.ReadingFlags) {
		o.ReadingFlags[i+1] = advice.Literal(file)
	}
}

// forgetDecision removes a flag and its value from o.DecisionFlags, which the suggested commands repeat.
func (o *Options) forgetDecision(flag, value string) {
	flags := o.DecisionFlags
	for i := 1; i < len(flags); i++ {
		if flags[i-1] == advice.Literal(flag) && flags[i] == advice.Literal(value) {
			o.DecisionFlags = slices.Concat(flags[:i-1], flags[i+1:])
			return
		}
	}
}

func (o *Options) typed() suggest.Typed {
	return suggest.Typed{
		Digests: o.Digests, From: o.From, LeadersFile: o.LeadersFile, QuorumFile: o.QuorumFile, Quick: o.Quick,
		SelectionFlags: o.SelectionFlags, ReadingFlags: o.ReadingFlags, DecisionFlags: o.DecisionFlags,
	}
}

func (o *Options) answersFor(p *survey.Partition) logs.Answers {
	return logs.Answers{
		AcceptLoss: names(o.AcceptLoss, p), AcceptLossByName: slices.Contains(o.AcceptLoss, p.Name.String()),
		CatchUp: names(o.CatchUp, p), IgnoreLogStart: names(o.IgnoreLogStart, p), Abort: o.Abort, Commit: o.Commit,
	}
}

// logStartAnswer returns the answer for a partition. Its own name in --accept-log-start counts for more than a pattern.
func (o *Options) logStartAnswer(p *survey.Partition) planned.LogStartAnswer {
	switch {
	case slices.Contains(o.AcceptLogStart, p.Name.String()):
		return planned.AcceptLogStart
	case names(o.IgnoreLogStart, p):
		return planned.IgnoreLogStart
	}
	return planned.NoAnswer
}

// awaitsLogStart reports whether a damaged partition is only planned in the next round, when its checkpoint has the log start
// that the operator has accepted. Until then, damage among its deleted records would count as a loss.
func (o *Options) awaitsLogStart(p *survey.Partition) bool {
	if o.lastRound || o.logStartAnswer(p) != planned.AcceptLogStart {
		return false
	}
	isDamaged := func(r *survey.Replica) bool {
		worst := r.CheckResult.Problem()
		return worst != nil && (worst.Code != finding.LogStartLost || len(r.CheckResult.Problems()) > 1)
	}
	return len(p.WithUnprovenStart()) > 0 && slices.ContainsFunc(p.InGivenLogDirs, isDamaged)
}

// undeletes reports whether --ignore-log-start asks for the records below a log start offset that kafsck believes. That
// takes the partition's own name, unless no log reaches that offset, so that a pattern doesn't undo every DeleteRecords.
// If some replica has an entry that kafsck doesn't believe, or has lost its entry, the flag only applies to that replica.
func (o *Options) undeletes(p *survey.Partition) bool {
	start := p.Verdict.LogStart
	if o.lastRound || hasWrongLogStart(p) || len(p.WithUnprovenStart()) > 0 {
		return false
	}
	isNamed := slices.Contains(o.IgnoreLogStart, p.Name.String())
	if !slices.ContainsFunc(p.Local(), files.HasDeletedRecords) {
		return isNamed && files.BackupHasDeletedRecords(p)
	}
	reachesStart := func(r *survey.Replica) bool { return r.IntactEnd() >= start }
	if slices.ContainsFunc(p.Local(), reachesStart) {
		return isNamed
	}
	return names(o.IgnoreLogStart, p)
}

// hasWrongLogStart reports whether some replica has an entry in log-start-offset-checkpoint that kafsck doesn't believe.
func hasWrongLogStart(p *survey.Partition) bool {
	return slices.ContainsFunc(p.Local(), func(r *survey.Replica) bool { return r.LogStart > p.Verdict.LogStart })
}

// ignoresLogStartInVain reports whether --ignore-log-start has the name of a partition in which it changes nothing.
func (o *Options) ignoresLogStartInVain(p *survey.Partition) bool {
	if !slices.Contains(o.IgnoreLogStart, p.Name.String()) || p.Verdict == nil {
		return false
	}
	return !hasWrongLogStart(p) && !o.undeletes(p) && len(p.WithUnprovenStart()) == 0
}

// forSurvey returns the sources together with what the answers say about the cluster.
func (o *Options) forSurvey() survey.Sources {
	sources := o.Sources
	sources.Missed = o.AcceptLoss
	return sources
}

// check returns an error for a name or path in the operator's answers that matches nothing.
func (o *Options) check(cluster *survey.Cluster) error {
	if err := cmp.Or(
		o.checkUnprovenLosses(cluster.Report),
		checkPatterns("--accept-loss", o.AcceptLoss, cluster.Partitions),
		checkPatterns("--ignore-log-start", o.IgnoreLogStart, cluster.Partitions),
		checkPatterns("--accept-log-start", o.AcceptLogStart, cluster.Partitions),
		checkPatterns("--catch-up", o.CatchUp, cluster.Partitions),
		o.checkAcceptedStarts(cluster.Partitions),
	); err != nil {
		return err
	}
	for _, dir := range o.Fill {
		switch i := slices.IndexFunc(cluster.Report.Dirs, func(d *facts.LogDir) bool { return logdir.Same(d.Path, dir) }); {
		case i < 0:
			return fmt.Errorf("--fill %s: this directory must also be among the log dirs at the end of the command", dir)
		case cluster.Report.Dirs[i].Evidence.NodeID() < 0:
			return fmt.Errorf("--fill %s: nothing shows which broker this log dir belongs to. With KRaft, run kafka-storage.sh format first. With ZooKeeper, give --config", dir)
		}
	}
	return nil
}

// checkUnprovenLosses refuses to give up a partition whose directory is missing, but may not be lost.
func (o *Options) checkUnprovenLosses(report *facts.Report) error {
	for i := range report.Unverified {
		f := &report.Unverified[i]
		if name := filepath.Base(finding.ShownPath(f)); f.Detail.DirectoryMissing && slices.Contains(o.AcceptLoss, name) {
			return fmt.Errorf("--accept-loss %s: %s. Run kafsck status to see what to check first", name, f.Message)
		}
	}
	return nil
}

// checkAcceptedStarts refuses --accept-log-start for a partition that has no log start offset to accept. One that is already in
// the checkpoint is no error, so that the command can be repeated.
func (o *Options) checkAcceptedStarts(partitions []*survey.Partition) error {
	hasStart := func(r *survey.Replica) bool { return r.LostStart != nil || r.LogStart > 0 }
	for _, p := range partitions {
		if o.logStartAnswer(p) == planned.AcceptLogStart && !o.lastRound && !slices.ContainsFunc(p.InGivenLogDirs, hasStart) {
			return fmt.Errorf("--accept-log-start %s: kafsck finds no lost log start offset in this partition, so leave it out. "+
				"To delete records, use kafka-delete-records.sh while the broker runs", p.Name)
		}
	}
	return nil
}

func checkPatterns(flag string, patterns []string, partitions []*survey.Partition) error {
	for _, pattern := range patterns {
		used := slices.ContainsFunc(partitions, func(p *survey.Partition) bool { return names([]string{pattern}, p) })
		if !used && len(partitions) > 0 { // without partitions, the plan reports the empty disk instead
			return fmt.Errorf("%s %s: no partition has this name", flag, pattern)
		}
	}
	return nil
}

// names reports whether one of the patterns of a flag matches a partition.
func names(patterns []string, p *survey.Partition) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return typed.Match(pattern, p.Name.String()) })
}

// acceptsDeletion reports whether --accept-deletion names the partition of a directory. A pattern may match nothing, so that a
// script can always give it.
func (o *Options) acceptsDeletion(dir logdir.PartitionDir) bool {
	return slices.ContainsFunc(o.AcceptDeletion, func(pattern string) bool { return typed.Match(pattern, dir.String()) })
}

// hasOutcome reports whether --commit or --abort names a transaction.
func (o Options) hasOutcome(name logdir.PartitionDir, firstOffset int64) bool {
	id := decision.TransactionID{Partition: name.String(), FirstOffset: firstOffset}
	return slices.Contains(o.Commit, id) || slices.Contains(o.Abort, id)
}
