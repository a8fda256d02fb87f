package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/sanity"
)

// This file converts a Report into the objects of its JSON output.

// Screen is everything that kafsck status shows, as JSON objects. A support bundle stores it too.
type Screen struct {
	Problems []ProblemObject
	Object
	// ShortReason is the main statement of Reason. PlainRestart says that startup loses no further records, or is "".
	ShortReason, PlainRestart string
	// OnlyRunning means that the broker can't be started because it is already running, and that no damage was
	// found.
	OnlyRunning bool
	// OnlyWarningsFail means that sanity-check fails for a warning that neither a problem nor the answer names.
	OnlyWarningsFail bool
	// AllPackedWhileRunning means that PackedWhileRunning holds for every log dir.
	AllPackedWhileRunning bool
	// Searched means that the given path isn't a log dir itself, and the log dirs of one broker were found below
	// it. If the broker's log.dirs names that path, a volume is mounted one level off.
	Searched bool
	// WithoutHistory means that a broker has a log dir on which it hasn't run, such as a replaced disk. Unlike NewDisk,
	// it is set even if it is known which partitions belong there.
	WithoutHistory bool
	// LeadersKnown means that the --leaders file is current for every partition.
	LeadersKnown bool
	// RestingOnMarker counts the partitions that wait for a broker, and whose end only a clean-shutdown marker vouches for.
	RestingOnMarker int
	// DamagedSetAside counts the -delete and -stray directories with damaged files.
	DamagedSetAside int
	// Digested are the other brokers whose replicas were compared through digests, the summary files that kafsck scrub
	// --digest writes.
	Digested []int32
	// Blank means that every log dir is missing or has none of a broker's files, so no shutdown has happened there.
	Blank bool
	// MissingUnchecked is the result of triage.UncheckedPartitions.
	MissingUnchecked string
	// WithLostEnd are the partitions of the logs that LostEnds counts.
	WithLostEnd []string
	// Running and Stopped are the ids of the nodes that are in these states.
	Running, Stopped []int32
	// TooNew means that the release in --kafka-version can't read the format of the logs.
	TooNew bool
	// TriedFull means that the check was asked to read everything. Full is only set if it also managed to.
	TriedFull bool
	// PreallocatedIndexes counts the Notes that the text of sanity-check leaves out.
	PreallocatedIndexes int64
}

// Object is the last JSON object of status: the state of the data, and whether the broker may start.
type Object struct {
	Type       string           `json:"type"`
	Paths      int              `json:"paths"` // the number of log dirs
	BrokerID   jsonvalue.Offset `json:"brokerId"`
	State      State            `json:"state"` // damaged, sound, or unchecked if only a part was read
	Start      facts.When       `json:"start"` // whether the broker may start: yes, no, or later (after another step)
	Reason     *string          `json:"reason"`
	Hanging    []HangingObject  `json:"hanging,omitempty"`
	Partitions int              `json:"partitions"`
	Count      int              `json:"problems"`
	Notes      int64            `json:"notes"` // the number of informational findings
	BytesRead  int64            `json:"bytesRead"`
	BytesTotal int64            `json:"bytesTotal"`
	Command    *string          `json:"command"`
	Full       bool             `json:"full"` // everything was read
	// IfStarted is present if Start is later, and the broker is known to come up.
	IfStarted Outcome `json:"ifStarted,omitempty"`
	// IfKilled is present if the recovery after an unclean shutdown would truncate a log of a running broker.
	IfKilled *KillObject `json:"ifKilled,omitempty"`
	// Lost and Missing are as in Report.Losses.
	Lost    []LossObject `json:"lostRecords,omitempty"`
	Missing []LossObject `json:"missingRecords,omitempty"`
	// Damage is absent from the status in a bundle of an earlier release.
	Damage Damage `json:"damage,omitempty"`
	// LockedOut are the transactional producers that need a new transactional id.
	LockedOut []LockedOutObject `json:"lockedOutProducers,omitempty"`
	// Unloadable are the replicas that the group coordinator can't load, if only a running broker can help their groups.
	Unloadable []string `json:"unloadableReplicas,omitempty"`
	// Incomplete is present if a power cut may have broken committed transactions apart.
	Incomplete *IncompleteObject `json:"incompleteTransactions,omitempty"`
	// Skipped are the rules that didn't run because of the size of the logs.
	Skipped []facts.SkippedCheck `json:"skippedChecks,omitempty"`
	// Interrupted means that all else is only about the part that was checked.
	Interrupted       bool             `json:"interrupted,omitempty"`
	Live              bool             `json:"live"`      // a broker is running on one of the log dirs
	Clean             bool             `json:"clean"`     // all log dirs were shut down cleanly
	LastWrite         jsonvalue.Offset `json:"lastWrite"` // epoch seconds
	LogDirs           []DirObject      `json:"logDirs"`
	Elsewhere         int              `json:"unseenLogDirs"`    // log dirs of these brokers that weren't given
	Unseen            []int32          `json:"unseenBrokers"`    // brokers whose replicas weren't compared
	Unchosen          int              `json:"unseenPartitions"` // partitions in the log dirs that weren't selected
	Tiered            int              `json:"tieredPartitions"`
	UploadsUnverified int              `json:"unverifiedUploads,omitempty"`
	Unverified        []FindingObject  `json:"doubts"`   // reasons against startup, neither confirmed nor ruled out
	Expiring          facts.Amount     `json:"expiring"` // what retention empties right after startup
	Strays            facts.Amount     `json:"strays"`   // what earlier startups have renamed to -stray
	Warnings          int64            `json:"warnings"`
	ComparedObject
	// Truncated counts the partitions whose .deleted files may be the last copy of records.
	Truncated int `json:"truncatedPartitions,omitempty"`
	// ExpiredEarly is what retention may have deleted too early, and is still in .log.deleted files.
	ExpiredEarly facts.Amount `json:"expiredEarly,omitzero"`
	// CommitsPastEnd are the partitions in which a group has committed an offset past the log end.
	CommitsPastEnd []CommitObject `json:"commitsPastEnd,omitempty"`
	// Stranded are the groups that can't continue after a startup without a repair.
	Stranded []groups.Stranded `json:"strandedGroups,omitempty"`
	// RetentionGuess says what Expiring assumes, if the retention isn't known.
	RetentionGuess facts.RetentionGuess `json:"retentionGuess,omitempty"`
	// TimeUnits are the partitions with timestamps that aren't in milliseconds.
	TimeUnits []TimeUnitObject `json:"timestampUnits,omitempty"`
	// UnfinishedRepair means that an interrupted repair has left its new files.
	UnfinishedRepair bool `json:"unfinishedRepair,omitempty"`
	// SlowIndexes are the warnings about indexes that make fetches scan the log.
	SlowIndexes []FindingObject `json:"slowIndexes,omitempty"`
	// HiddenAborts are the warnings about entries of a .txnindex that a follower has written, and that hide later ones.
	HiddenAborts []FindingObject `json:"hiddenAborts,omitempty"`
	// EmptyWithoutLog are the partitions that have lost their only segment, which had no records.
	EmptyWithoutLog []string `json:"emptyWithoutLog,omitempty"`
	// Deleted is what startup removes with the -delete directories.
	Deleted DeletedObject `json:"deletedPartitions,omitzero"`
	// Preconditions are absent from the status in a bundle of an earlier release.
	Preconditions []PreconditionObject `json:"claims,omitempty"`
	// Costs describe the side effects of the advised repair: what it gives up, and what it brings back.
	Costs []string `json:"costs,omitempty"`
	// PackedWhileRunning means that a log dir is in an archive that was made while its broker ran.
	PackedWhileRunning bool `json:"packedWhileRunning,omitempty"`
	// LostEnds counts the logs whose only damage is an end that a power cut or a crash has taken.
	LostEnds int `json:"lostEnds,omitempty"`
	// UnevenEnds counts the partitions that need --catch-up if all their brokers have lost power.
	UnevenEnds int `json:"unevenEnds,omitempty"`
	// OutsideLogDir means that all partitions are outside of log dirs, so no broker starts on them.
	OutsideLogDir bool `json:"loose,omitempty"`
	// More are the alternatives to Command, which is the first thing to run, and the steps that follow it.
	More    []StepObject    `json:"moreSteps,omitempty"`
	Outcome outcome.Outcome `json:"exit"`
}

// StepObject is an instruction for the operator. Its command may have placeholders.
type StepObject struct {
	Message string  `json:"message"`
	Command *string `json:"command"`
}

// PreconditionObject describes one of the things that must hold before a broker may start. Its Standing says whether
// the precondition is shown to hold, refuted, or still open.
type PreconditionObject struct {
	Claim    finding.Precondition `json:"claim"`
	Standing string               `json:"state"`
	Reason   string               `json:"reason"`
	// Advice and Command say how to verify the precondition. The command may have placeholders.
	Advice  *string `json:"advice"`
	Command *string `json:"command"`
}

func (s *Report) preconditionObjects(names Names, commands Commands) (all []PreconditionObject) {
	for _, precondition := range s.Preconditions {
		o := PreconditionObject{Claim: precondition.Name, Standing: precondition.Standing.String(), Reason: names.Text(precondition.Reason)}
		if commands == WithCommands {
			o.Advice = jsonvalue.OrNull(precondition.Next.Instruction)
			o.Command = jsonvalue.OrNull(precondition.Next.Line())
		}
		all = append(all, o)
	}
	return all
}

// DirObject identifies a log dir.
type DirObject struct {
	Path        string           `json:"path"`
	NodeID      jsonvalue.Offset `json:"nodeId"`
	ClusterID   *string          `json:"clusterId"`
	DirectoryID *statefile.UUID  `json:"directoryId"`
	Mode        *evidence.Mode   `json:"mode"` // such as KRaft or ZooKeeper; null if unknown
	// New means that no broker has run on it, and that it has no records.
	New bool `json:"new,omitempty"`
	// OnlyController means that its node is a controller and no broker.
	OnlyController bool `json:"onlyController,omitempty"`
}

func identityOf(names Names, d *facts.LogDir) DirObject {
	meta := d.Evidence.Listing.Meta().Value
	return DirObject{
		Path:           names.Path(d.Path),
		NodeID:         jsonvalue.Offset(meta.ID()),
		ClusterID:      meta.ClusterID,
		DirectoryID:    meta.DirectoryID,
		Mode:           jsonvalue.OrNull(d.Evidence.Broker.Mode),
		New:            d.IsUnused(),
		OnlyController: d.Evidence.OnlyController(),
	}
}

// ProblemObject is the worst problem of a partition, or one problem of a log dir itself (Partition is then null).
// Records, Bytes and the offsets describe the affected data. Action classifies the remedy for scripts, for example as
// "start" or "restore", and Why is the reason for that remedy.
type ProblemObject struct {
	Type        string           `json:"type"`
	Partition   *string          `json:"partition"`
	Path        string           `json:"path"`
	Code        finding.Code     `json:"code"`
	Severity    string           `json:"severity"`
	Records     jsonvalue.Offset `json:"records"`
	Bytes       jsonvalue.Offset `json:"bytes"`
	FirstOffset jsonvalue.Offset `json:"firstOffset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
	Copies      CopiesObject     `json:"copies"`
	Why         string           `json:"why"`
	File        string           `json:"file"`
	Message     string           `json:"message"`
	Action      advice.Action    `json:"action"`
	Command     *string          `json:"command"`
	// AtStake counts the offsets that no available copy has intact. Records is often far higher, because it
	// includes the intact records that startup would truncate after the damage. If AtStake is absent, use Records.
	AtStake *int64 `json:"atStake,omitempty"`
	// Bounds are those of AtStake, or of Records if that is absent.
	facts.Bounds
	// StartUnknown means that both counts are upper bounds, because no file shows where the log began.
	StartUnknown bool `json:"startUnknown,omitempty"`
	// LostEnd means that a power cut or a crash explains the problem.
	LostEnd bool `json:"lostEnd,omitempty"`
	// ToDo is what the screen's advice does about the problem, whereas Why describes its own Command. It is "" without advice.
	ToDo string `json:"-"`
	// Ranges are the offsets that go with ToDo, if they aren't all from FirstOffset to LastOffset. Intact records may separate
	// them, or a repair may only concern a part of what startup would remove.
	Ranges offsets.Spans `json:"-"`
}

// HangingObject describes a transaction that no coordinator will end.
type HangingObject struct {
	Partition   string `json:"partition"`
	Path        string `json:"path"`
	ProducerID  int64  `json:"producerId"`
	FirstOffset int64  `json:"firstOffset"`
	// TakenOver means that it would get the outcome of its producer's next transaction.
	TakenOver bool `json:"takenOver,omitempty"`
}

// CommitObject describes a committed offset that is past the end of its log.
type CommitObject struct {
	Partition    string `json:"partition"`
	Offset       int64  `json:"offset"`
	LogEndOffset int64  `json:"logEndOffset"`
}

// TimeUnitObject describes a partition whose timestamps are in the wrong unit.
type TimeUnitObject struct {
	Partition string        `json:"partition"`
	Unit      timeunit.Unit `json:"unit"`
	Expiring  bool          `json:"expiring"` // retention empties it right after startup
}

// CopiesObject lists the brokers with replicas of a partition. Known is false if the cluster's metadata doesn't show
// them. InSync may include this broker, and Others has every replica but its own.
type CopiesObject struct {
	Known  bool             `json:"known"`
	Leader jsonvalue.Offset `json:"leader"`
	InSync []int32          `json:"inSync"`
	Others []int32          `json:"others"`
}

// FindingObject is the short form of a finding.
type FindingObject struct {
	Code     finding.Code `json:"code"`
	Severity string       `json:"severity"`
	File     string       `json:"file"`
	Message  string       `json:"message"`
	// IsNamed means that the reason not to start, or that for the advice, names the finding.
	IsNamed bool `json:"-"`
}

// Names rewrites the values that may be private, such as paths and topic names, for a support bundle.
type Names interface {
	Path(string) string
	Partition(string) string // the name of a directory
	Text(string) string
	Number(int64) int64 // a number that may come from a damaged file
}

// Verbatim are the Names that change nothing.
var Verbatim Names = verbatim{}

type verbatim struct{}

func (verbatim) Path(s string) string      { return s }
func (verbatim) Partition(s string) string { return s }
func (verbatim) Text(s string) string      { return s }
func (verbatim) Number(n int64) int64      { return n }

// Screen returns the objects of a report.
func (s *Report) Screen(names Names, commands Commands) *Screen {
	screen := &Screen{
		Type: "status", Paths: len(s.Dirs), BrokerID: jsonvalue.Offset(s.BrokerID), State: s.State, Start: s.Start, Reason: jsonvalue.OrNull(names.Text(s.Reason)),
		Partitions: s.Replicas, Warnings: s.Checked.Warnings, Notes: s.Checked.Infos, BytesRead: s.ReadBytes, BytesTotal: s.LogBytes,
		Outcome: s.Outcome(), Interrupted: s.interrupted, Full: s.Full(), Live: s.BrokerRunning, Clean: s.Clean, LastWrite: jsonvalue.Offset(s.LastWrite.Unix()),
		LogDirs: []DirObject{}, Unseen: append([]int32{}, s.Unseen()...), Unverified: []FindingObject{}, Unchosen: s.Unchosen, Tiered: s.Tiered,
	}
	screen.ShortReason = names.Text(s.ShortReason())
	screen.PlainRestart = s.plainRestart
	next := s.Advice(commands)
	screen.Costs = next.Costs.Sentences()
	lost, missing := s.Losses()
	screen.Lost = lost.Objects(names)
	screen.Missing = missing.Objects(names)
	screen.Damage = s.Table.Objects(names)
	screen.IfStarted = s.IfStarted
	screen.IfKilled = s.costOfKill()
	screen.Preconditions = s.preconditionObjects(names, commands)
	screen.OutsideLogDir = s.OnlyCopies()
	screen.Blank = !slices.ContainsFunc(s.Dirs, hasFilesOfBroker)
	screen.Clean = screen.Clean && !screen.Blank
	screen.Searched = s.foundBelowPaths && s.BrokerID >= 0 // the id is negative if the log dirs aren't of one known broker
	screen.UploadsUnverified = s.UploadsUnverified
	screen.LeadersKnown = s.LeadersKnown
	screen.RestingOnMarker = s.RestingOnMarker
	screen.PackedWhileRunning = s.packedWhileRunning()
	screen.AllPackedWhileRunning = s.allPackedWhileRunning()
	screen.Unloadable = s.unloadableAtRisk(names)
	screen.LostEnds = s.LostEnds()
	screen.WithLostEnd = s.partitionsWithLostEnd(names)
	screen.Running, screen.Stopped = s.nodesByState()
	screen.UnevenEnds = s.UnevenEnds
	screen.Digested = s.Digested
	screen.TriedFull = s.TriedFull()
	screen.MissingUnchecked = names.Text(s.uncheckedPartitions)
	screen.TooNew = s.needsNewerRelease
	screen.OnlyRunning = s.onlyRunning()
	screen.Expiring, screen.Strays = s.Cautions()
	screen.RetentionGuess = s.RetentionGuess()
	screen.Truncated = s.truncatedPartitions()
	screen.ExpiredEarly = s.ExpiredEarly()
	screen.DamagedSetAside = s.DamagedSetAside()
	screen.ComparedObject = s.comparedObject(names, commands)
	// If the operator must first ask the running cluster for its leaders, the Question replaces the command.
	if next.Question == nil {
		screen.Command = jsonvalue.OrNull(next.Step.Line())
		// Alternatives that lose less come first, then other alternatives, and then the steps for other problems.
		for _, step := range slices.Concat(next.Step.Safer, next.Step.More, next.Step.Later) {
			screen.More = append(screen.More, StepObject{step.Instruction, jsonvalue.OrNull(step.Line())})
		}
	}
	screen.Incomplete = IncompleteObjectOf(s.Incomplete, names)
	screen.Skipped = s.Skipped
	screen.UnfinishedRepair = s.hasUnfinishedRepair()
	screen.SlowIndexes = findingObjects(names, s.lastingFaults(finding.OnlySlowsFetches)...)
	screen.HiddenAborts = s.HiddenAborts(names)
	screen.EmptyWithoutLog = s.emptyWithoutLog(names)
	screen.Deleted = s.deletedObject(names)
	screen.LockedOut = LockedOutObjectsOf(&s.Report, names)
	for _, h := range s.Hanging() {
		screen.Hanging = append(screen.Hanging, HangingObject{names.Partition(h.Replica.Name.String()), names.Path(h.Replica.Path), h.ProducerID, h.FirstOffset, h.TakenOver})
	}
	screen.addStranded(s.Stranded, names, commands == WithCommands)
	for i := range s.Unverified {
		doubt := findingObjects(names, &s.Unverified[i])[0]
		doubt.IsNamed = s.mainObjection.isAbout(&s.Unverified[i]) || s.nextObjection.isAbout(&s.Unverified[i])
		screen.Unverified = append(screen.Unverified, doubt)
	}
	for _, d := range s.Dirs {
		screen.LogDirs = append(screen.LogDirs, identityOf(names, d))
		for _, r := range d.Replicas {
			if r.TimeUnit != "" {
				screen.TimeUnits = append(screen.TimeUnits, TimeUnitObject{names.Partition(r.Name.String()), r.TimeUnit, r.Expires != nil})
			}
		}
		if d.New && !d.Evidence.OnlyController() {
			screen.WithoutHistory = true
		}
		// Count the log dirs that weren't given once for each broker, at its first log dir.
		if slices.Index(d.Evidence.Broker.Dirs, d.Evidence.Listing) == 0 && !d.Evidence.IsBrokerUnclear() {
			screen.Elsewhere += d.Evidence.Unseen()
		}
	}
	lossOf := lost.byPartition()
	for _, p := range s.listedProblems() {
		screen.Problems = append(screen.Problems, s.problemObjects(names, p, lossOf[p.Partition], commands)...)
	}
	screen.Count = len(screen.Problems)
	screen.AddTotals(&s.Checked)
	return screen
}

// AddTotals sets the fields that follow from the totals of the check. A bundle stores those apart from the status.
func (screen *Screen) AddTotals(checked *sanity.Summary) {
	screen.PreallocatedIndexes = checked.PreallocatedIndexes
	answerIgnoresWarnings := screen.Start == facts.Yes || screen.Live || screen.OutsideLogDir
	screen.OnlyWarningsFail = answerIgnoresWarnings && screen.Count == 0 && checked.AtRisk+checked.Doubts > 0
	screen.failUnlessStartIsSafe()
}

// StartWaits reports whether the answer names something that must be resolved first.
func (o *Object) StartWaits() bool { return o.Start == facts.Later && !o.OutsideLogDir }

func (s *Report) problemObject(names Names, p *repair.Remedy, commands Commands) ProblemObject {
	o := ProblemObject{
		Type: "problem", Path: names.Path(p.Path), Code: p.Code, Severity: p.Severity.String(),
		Records: number(names, p.Records), Bytes: jsonvalue.Offset(p.Bytes), FirstOffset: number(names, p.FirstOffset), LastOffset: number(names, p.LastOffset),
		Copies: copiesObject(&p.Copies), Action: p.Action, Why: names.Text(p.Why), File: names.Path(p.Finding.File), Message: names.Text(p.Finding.Message),
	}
	o.LostEnd = p.IsLostEnd()
	o.StartUnknown = p.StartUnknown
	if len(p.Ranges) > 1 && p.Code.Class().HarmsLog() {
		o.Ranges = p.Ranges
	}
	if p.AtStake != nil {
		o.AtStake = new(names.Number(p.AtStake.Records))
	}
	if o.RecordsAtStake() > 0 {
		o.Bounds = p.Stake().Bounds
	}
	if p.Partition != "" {
		o.Partition = new(names.Partition(p.Partition))
	}
	if commands == WithCommands {
		o.Command = jsonvalue.OrNull(p.Step.Line())
		o.ToDo = s.toDoAbout(p)
		if p.Repaired != nil && p.Code.Class().HarmsLog() {
			o.Ranges = p.Repaired
		}
	}
	return o
}

// Each passes the objects to put, in the order of the output.
func (screen *Screen) Each(put func(any)) {
	for i := range screen.Problems {
		put(&screen.Problems[i])
	}
	put(&screen.Object)
}

// findingObjects converts findings to their JSON form.
func findingObjects(names Names, findings ...*finding.Finding) []FindingObject {
	all := make([]FindingObject, len(findings))
	for i, f := range findings {
		all[i] = FindingObject{Code: f.Code, Severity: f.Severity.String(), File: names.Path(f.File), Message: names.Text(f.Message)}
	}
	return all
}

func copiesObject(c *evidence.Copies) CopiesObject {
	return CopiesObject{c.Known, jsonvalue.Offset(c.Leader), append([]int32{}, c.InSync...), append([]int32{}, c.Others...)}
}

func number(names Names, n int64) jsonvalue.Offset { return jsonvalue.Offset(names.Number(n)) }

// ComparedObject has the results of comparing the replicas with each other.
//
// Lagging counts the intact replicas whose election would cost committed records. StartOrder lists the brokers
// to start first, so that none of those is elected. Its first StartTogether brokers are also controllers, and
// must all run before any can lead. CatchUp is the repair after which any order is safe. Question is what to ask
// the running cluster. NewDisk means that no broker has run on a log dir, and nothing shows what it should have.
type ComparedObject struct {
	GivenUp       []GivenUpObject        `json:"givenUp"`
	Lagging       int                    `json:"laggingReplicas"`
	StartOrder    []int32                `json:"startOrder"`
	StartTogether int                    `json:"startTogether"`
	CatchUp       *string                `json:"catchUpCommand"`
	Question      *advice.QuestionObject `json:"askLeaders"`
	NewDisk       bool                   `json:"newDisk"`
	// Uncompared and Assumed are partitions whose replica may have lost records without a trace in its own
	// files, for example one that will lead although its broker crashed. For Uncompared, nothing shows that the
	// replica is complete. For Assumed, the operator has said so with --assume-complete.
	Uncompared []string `json:"uncomparedPartitions,omitempty"`
	Assumed    []string `json:"assumedComplete,omitempty"`
}

// GivenUpObject is a range of offsets whose loss an earlier repair has accepted.
type GivenUpObject struct {
	Partition   string           `json:"partition"`
	FirstOffset jsonvalue.Offset `json:"firstOffset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
}

func (s *Report) comparedObject(names Names, commands Commands) ComparedObject {
	o := ComparedObject{GivenUp: []GivenUpObject{}, Lagging: s.Lagging, StartOrder: append([]int32{}, s.StartOrder...), StartTogether: s.StartTogether, NewDisk: s.NewDisk}
	for _, g := range s.GivenUp {
		o.GivenUp = append(o.GivenUp, GivenUpObject{names.Partition(g.Partition), number(names, g.First), number(names, g.Last)})
	}
	for _, a := range s.UnprovenWith(facts.NoEvidence) {
		o.Uncompared = append(o.Uncompared, names.Partition(a.Partition))
	}
	for _, a := range s.UnprovenWith(facts.ByOperator) {
		o.Assumed = append(o.Assumed, names.Partition(a.Partition))
	}
	if commands == WithCommands {
		o.CatchUp, o.Question = jsonvalue.OrNull(s.CatchUp.Line()), s.Question.Object()
	}
	return o
}

func hasFilesOfBroker(d *facts.LogDir) bool {
	listing := d.Evidence.Listing
	return len(listing.Partitions) > 0 || len(listing.Files()) > 0
}
