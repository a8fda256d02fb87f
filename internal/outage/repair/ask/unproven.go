package ask

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Unproven returns one decision about all unproven replicas without evidence, or nil. It leaves out those that the
// repair rewrites or replaces, and those whose partition waits for another decision.
func Unproven(report *facts.Report, partitions []*planned.Partition, commands suggest.Commands) *decision.Decision {
	dealtWith := make(map[*facts.Replica]bool)
	for _, p := range partitions {
		for _, r := range p.Given {
			dealtWith[r.Seen.CheckResult] = p.Pending != nil || r.Rewritten || r.DirReplaced
		}
	}
	open := slices.DeleteFunc(report.UnprovenWith(facts.NoEvidence), func(a facts.UnprovenReplica) bool { return dealtWith[a.Replica] })
	if len(open) == 0 {
		return nil
	}
	consequence := "If it has lost records, for example in a restore from a snapshot, the other replicas will delete them too"
	switch {
	case open[0].Doubt != "":
		consequence = "If records are lost there, consumers would skip them whenever this broker leads"
	case open[0].Gap != nil:
		consequence = "Replication never fills such a gap, so consumers would skip these offsets whenever this broker leads"
	case len(open[0].Others) == 0:
		consequence = "If remote storage has later records, new records will take their offsets"
	}
	// A replica that wasn't given (Unseen) may have more records. No damage is known, so this is only a warning, and
	// the repair can succeed without an answer.
	return &decision.Decision{
		Kind: decision.Unseen, Path: open[0].Replica.LogDir.Path, RecordsAtStake: decision.UnknownCount, Warning: true,
		Situation:   facts.UnprovenText(open) + ". " + consequence,
		Choices:     EvidenceChoices(open, commands),
		Advice:      "compare it with the other replicas before you start it",
		ShortAdvice: "compare it with the other replicas",
	}
}

// EvidenceChoices returns the ways to show that the replicas are complete. A few partitions are best
// copied, because the other broker can then go on running.
func EvidenceChoices(open []facts.UnprovenReplica, commands suggest.Commands) []advice.Step {
	if open[0].Doubt != "" {
		return choicesForDoubts(open, commands)
	}
	sources := suggest.WantedReplicas{} // for each other broker, the partitions to copy from it
	var names []string
	for _, a := range open {
		sources.Add(a.Partition, a.Others...)
		names = append(names, a.Partition)
	}
	assume := suggest.ForPartitions("--assume-complete", names)
	if len(sources.Nodes()) == 0 {
		const download = "download the newest remote segment of each of these partitions to BACKUP/PARTITION, name its log after " +
			"the base offset as a broker does, and compare the copies"
		return []advice.Step{
			commands.Status(advice.Literal("--from"), advice.Placeholder("BACKUP")).WithInstruction(download),
			commands.Status(assume...).WithInstruction("skip the comparison only if you accept losing the records that only remote storage has"),
		}
	}
	byDigest := commands.CompareByDigest(sources.Nodes())
	choices := []advice.Step{commands.CompareByCopy(sources), byDigest.WithInstruction("or " + byDigest.Instruction)}
	if len(open) > triage.MostNamed {
		choices = []advice.Step{byDigest}
	}
	const risk = "skip the comparison only if no other replica is left, or if you accept losing the records that only other replicas have"
	return append(choices, commands.Status(assume...).WithInstruction(risk))
}

func choicesForDoubts(doubted []facts.UnprovenReplica, commands suggest.Commands) []advice.Step {
	var names []string
	for _, a := range doubted {
		names = append(names, a.Partition)
	}
	const accept = "if you know that no records are lost, for example because of compaction, or if you accept the loss, say so"
	return []advice.Step{
		triage.RestoreSegments(),
		commands.Status(suggest.ForPartitions("--assume-complete", names)...).WithInstruction(accept),
	}
}
