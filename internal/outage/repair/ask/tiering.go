package ask

import (
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// WhetherTiered returns one decision about all replicas that have lost their oldest records, unless their topics are tiered.
func WhetherTiered(unknown *survey.UnknownTiering, commands suggest.Commands) *decision.Decision {
	describe := advice.Do("if other brokers are running, save the topics' settings, and check again", commands.DescribeTopics())
	choices := []advice.Step{
		describe.Then(commands.StatusWithLeaders()),
		commands.WithOtherLogDirs("if there are stopped brokers that you haven't given,"),
		commands.Status(suggest.ForPartitions("--assume-complete", unknown.Partitions)...).WithInstruction("skip this check only if you know that these topics are tiered"),
	}
	recommended := choices[0]
	recommended.More = choices[1:]
	return &decision.Decision{
		Kind: decision.Unseen, Path: unknown.First.Path, RecordsAtStake: decision.UnknownCount,
		Situation:   unknown.Text() + ". Once such a replica leads, the other replicas delete those records too",
		Choices:     choices,
		Recommended: recommended,
		Advice:      "first find out which topics are tiered",
		ShortAdvice: "find out which topics are tiered",
	}
}
