package manual

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/metadata"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Adviser makes the decisions about single findings.
type Adviser struct {
	Cluster  *survey.Cluster
	Commands suggest.Commands
	// Metadata is what the plan does about the metadata log.
	Metadata planned.Work
	Rescues  *Rescues
}

func (a Adviser) controllers() metadata.Adviser {
	return metadata.Adviser{Cluster: a.Cluster, Commands: a.Commands}
}

// Decision returns the decision about a finding at a path. Its choices are the steps that kafsck explain lists
// for the finding's code, unless tailorToCode has better ones.
func (a Adviser) Decision(f *finding.Finding, dir *facts.LogDir, path string) *decision.Decision {
	d := &decision.Decision{Kind: decision.Manual, Path: path, Code: f.Code, Cause: f, RecordsAtStake: f.Records(), Warning: f.Severity < finding.Error,
		Situation: strings.TrimSuffix(f.Message+" → "+f.Broker, " → ")}
	// While the broker runs, nothing can be repaired. But the records of a -delete directory can be copied out.
	if dir.Evidence.BrokerRunning && f.Code != finding.PartitionDelete {
		d.Kind = decision.Running
		d.Recommend(advice.ToWait, a.whileRunning(f, dir))
		return d
	}
	explanation, _ := finding.Explain(f.Code)
	d.Action = advice.Unclassified
	d.ShortAdvice = "see kafsck explain " + string(f.Code)
	d.Recommended = advice.Explain(string(f.Code))
	for _, step := range explanation.Next {
		choice := advice.Do(step.Do)
		call := finding.CallOf(step)
		// A plain "kafsck repair PATH" would only print this same decision again.
		showsThisPlan := call != nil && call.Subcommand == "repair" && len(call.Args) == 1
		if showsThisPlan {
			continue
		}
		if call != nil {
			choice.Commands = []advice.Command{a.commandFor(call, f, dir, path)}
		}
		d.Choices = append(d.Choices, choice)
	}
	a.tailorToCode(d, f, dir, path)
	return d
}

// whileRunning returns the step for a fault in the log dir of a running broker.
func (a Adviser) whileRunning(f *finding.Finding, dir *facts.LogDir) advice.Step {
	if dir.Place == situation.PackedRunning {
		if step := triage.ForDeletedLog(a.Cluster.Store, nil /* an archive has no open files */, []*finding.Finding{f}); !step.IsZero() {
			return step
		}
		return advice.Do("check the broker's own files") // the fault may only be in the archive
	}
	if step := a.Rescues.For(dir); !step.IsZero() {
		return step
	}
	if f.Code == finding.RecordsUncertain { // a broker that is still starting shouldn't be stopped for a mere suspicion
		return advice.Do("check again once the broker responds, or has stopped")
	}
	return advice.Do("stop the broker cleanly, and check again to get a repair. Don't restart it before that check")
}

// tailorToCode adapts the general choices of a decision for the codes that have more specific advice.
func (a Adviser) tailorToCode(d *decision.Decision, f *finding.Finding, dir *facts.LogDir, path string) {
	switch f.Code {
	case finding.PartitionStray, finding.StrayRecords:
		a.adviseStray(d, dir)
	case finding.PartitionDelete:
		offerToSave(d, dir, path)
	case finding.RetentionDue:
		if dir.Evidence.Broker.Mode == evidence.Graylog { // it has neither a server.properties nor topic settings
			d.Choices = []advice.Step{advice.Do("to keep the records, raise message_journal_max_age in Graylog's server.conf before you start it")}
		}
	case finding.MetaPropertiesMalformed:
		// A release that is too old rejects a valid file, which must not be edited.
		if slices.ContainsFunc(dir.Findings, func(o *finding.Finding) bool { return o.Code == finding.ReleaseMismatch }) {
			d.ShortAdvice = "don't edit it: use a matching Kafka release first"
		} else {
			offerToEditMeta(d, f, dir)
		}
	case finding.MetaPropertiesConflict:
		if dir.Evidence.DiskWithMoreIDs() != nil {
			offerToRenameMeta(d, f, dir)
		} else {
			a.askAboutTwins(d, dir)
		}
	case finding.LogDirUnformatted:
		if dir.HasRecords() { // most of the explanation is about formatting a new disk
			d.ShortAdvice = "restore meta.properties, or write it by hand"
			d.Recommended.Instruction = "check that the right disk is mounted. Then restore meta.properties from a backup, " +
				"or write it by hand. To see which values it needs"
		}
	case finding.JournalReadOffset:
		offerToResetReadOffset(d, f)
	case finding.DiskFull: // the first general choice lists what can be deleted without losing records
		d.Choices[0].Commands = []advice.Command{a.Commands.FreeSpace(dir.Path)}
		d.ShortAdvice, d.Recommended = "free some space", d.Choices[0]
	case finding.LogDirMissing:
		mayBeNewDisk := d.Warning || dir.New
		if survey.HasLostOnlyReplicas(dir) { // other brokers know nothing about these partitions, and there may be none to ask
			a.askAboutRemovedDisk(d, dir)
		} else if mayBeNewDisk && dir.Census == facts.Uncounted { // nothing shows which partitions belong in the log dir
			a.askNewDisk(d, dir)
		}
	case finding.RecordsUncertain:
		if f.Detail.DirectoryMissing {
			a.askAboutAbsence(d, dir)
		}
	case finding.QuorumMismatch:
		if d.Warning && survey.LacksVote(dir, *f) {
			a.controllers().OfferRejoining(d, dir)
		}
	case finding.QuorumStateMalformed:
		if survey.LacksQuorumState(dir, *f) {
			a.controllers().AskForLeader(d, dir)
		}
	case finding.MetadataLogMissing:
		a.askMissingLog(d, dir)
	}
}

// commandFor returns the command of an explanation for one finding at a path.
func (a Adviser) commandFor(call *finding.Call, f *finding.Finding, dir *facts.LogDir, path string) advice.Command {
	// An explanation's command has placeholders for paths (places), which are filled in here. The others, such as
	// the output directory OUT, are left to the operator.
	places := map[finding.Place]string{finding.TheFile: f.File, finding.TheDir: path, finding.TheLogDir: dir.Path}
	command := advice.Run(call.Program)
	if call.Subcommand != "" {
		command = command.Args(call.Subcommand)
	}
	for _, arg := range call.Args {
		switch {
		// The explanation covers every finding with its code, but only some checksum mismatches need decoding.
		case call.Subcommand == "salvage" && arg.Text == "--decode" && !f.SpoilsContent():
		case arg.Place != finding.NoPlace:
			command = command.Paths(filepath.Join(places[arg.Place], arg.Text))
		case advice.IsPlaceholder(arg.Text):
			command = command.With(advice.Placeholder(arg.Text))
		default:
			command = command.Args(arg.Text)
		}
	}
	switch call.Subcommand {
	case "status", "repair", "recovery":
		return a.Commands.WithTypedFlags(command)
	}
	return command
}

// offerToEditMeta says where to find the values for a malformed meta.properties. No command can supply them.
func offerToEditMeta(d *decision.Decision, f *finding.Finding, dir *facts.LogDir) {
	const sources = "copy the values from the meta.properties in another log dir of this broker, but not directory.id. " +
		"If it has no other log dir, take cluster.id from another node or an old server.log, and node.id from server.properties. " +
		"With KRaft, the file also needs the line version=1"
	d.ShortAdvice = "correct the file by hand"
	d.Recommended = advice.Change("correct " + f.File + " by hand")
	d.Recommended.More = []advice.Step{advice.Do(sources)}
	d.Choices = []advice.Step{advice.Change("correct the file by hand while the broker is stopped: " + sources)}
	if dir.Evidence.Listing.Meta().Size > 0 {
		d.Look = advice.Do("to see what can still be read", advice.Kafsck("dump").Paths(f.File))
	}
}

// offerToRenameMeta is for an incomplete meta.properties. With ZooKeeper, a broker writes that file if it is absent.
func offerToRenameMeta(d *decision.Decision, f *finding.Finding, dir *facts.LogDir) {
	rename := advice.RenameFile(f.File, f.File+".old").WithInstruction("rename the incomplete meta.properties, so that the broker writes a new one")
	if dir.Evidence.Broker.Config == nil {
		rename.More = []advice.Step{advice.Do("add --config FILE to the next check, to show that this disk belongs to a broker with ZooKeeper")}
	}
	d.ShortAdvice = "rename meta.properties"
	d.Recommended = rename
	d.Choices = []advice.Step{rename}
}

// offerToResetReadOffset recommends the first of the general choices for Graylog's read offset, which moves the file
// away and loses no message.
func offerToResetReadOffset(d *decision.Decision, f *finding.Finding) {
	rename := advice.RenameFile(f.File, filepath.Join(f.Dir(), "read-offset.old"))
	d.Choices[0].Commands = rename.Commands
	d.ShortAdvice = "rename the read offset file"
	d.Recommended = rename.WithInstruction("rename the read offset file. Graylog then reads the journal from its start, and may process some messages a second time")
}

// askMissingLog adds the choices to the decision about a node without a metadata log. If the node has partitions, and
// the log may be on a disk that wasn't given, the first advice is to look there. Otherwise the node needs the log from
// another controller or, if there is none, rebuilt metadata.
func (a Adviser) askMissingLog(d *decision.Decision, dir *facts.LogDir) {
	d.Choices = nil
	wasUsed := len(dir.Replicas) > 0 || dir.Evidence.HasHistory()
	mayBeFine := metadata.MayBeOnAnotherDisk(dir) && wasUsed
	askedCluster := a.Cluster.Leaders != nil || a.Cluster.Quorum != nil
	switch {
	case mayBeFine && !askedCluster: // most likely, this is one disk of several
		d.Situation = d.Cause.Message
		d.Choices = []advice.Step{advice.Do("if the metadata log is lost and other nodes are running, give --leaders and --quorum: see kafsck status --help")}
		d.Recommend(advice.Unclassified, advice.Do("check again with the node's configuration, which lists all its log dirs and shows whether it needs a metadata log",
			a.Commands.WithTypedFlags(advice.Kafsck("status", "--config", "server.properties"))))
		return
	// Without the configuration, nothing ties a new disk to the cluster, or shows that the log belongs in it.
	case !dir.Evidence.Broker.HasAllDirsFromConfig && a.Cluster.OtherVoterHasMetadata(dir) && !a.Cluster.VotersUnseen(dir):
		d.Recommend(advice.Unclassified, a.Commands.StatusWithConfig("give the node's configuration, so that kafsck can restore its metadata log from another controller"))
		return
	case a.Cluster.VotersUnseen(dir): // a controller whose files weren't given may have the log
		a.controllers().OfferQuorum(d, dir)
	default:
		a.controllers().RecommendRebuild(d, dir)
	}
	if mayBeFine {
		first := advice.Do("if the node has more log dirs, give them too")
		d.Choices = slices.Insert(d.Choices, 0, first)
		if !d.Recommended.IsZero() {
			d.Recommended.Instruction = first.Instruction + "; otherwise " + d.Recommended.Instruction
		}
	}
}

// Retention returns one decision for all partitions that retention empties after startup, or nil.
func (a Adviser) Retention() *decision.Decision {
	var expiring []*facts.Replica
	for _, dir := range a.Cluster.Report.Dirs {
		for _, r := range dir.Replicas {
			if r.Expires != nil && !dir.Evidence.BrokerRunning {
				expiring = append(expiring, r)
			}
		}
	}
	if len(expiring) == 0 {
		return nil
	}
	d := a.Decision(expiring[0].Expires, expiring[0].LogDir, expiring[0].LogDir.Path)
	d.Situation = expiring[0].Expires.Message
	d.Advice = "this is normal, so do nothing unless you still need the expired records"
	if len(expiring) > 1 {
		d.AddToSituation(". It may also empty " + text.Count(len(expiring)-1, "other replica"))
	}
	for _, r := range expiring {
		d.Expiring = append(d.Expiring, r.Name.String())
	}
	for _, r := range expiring[1:] {
		d.RecordsAtStake += r.Expires.Records()
	}
	return d
}
