package manual

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// askAboutAbsence asks for the evidence that shows whether a missing directory is lost.
func (a Adviser) askAboutAbsence(d *decision.Decision, dir *facts.LogDir) {
	d.Situation = d.Cause.Message
	d.RecordsAtStake = decision.UnknownCount
	d.Choices = nil
	if dir.Excuse == evidence.OnUnseenDisk {
		d.Recommend(advice.Unclassified, a.Commands.WithAllLogDirs())
		return
	}
	askCluster := advice.Do("if other brokers are running, ask them whether the partition still belongs to this broker",
		a.Commands.DescribeTopics(), a.Commands.StatusWithLeaders().Commands[0])
	otherwise := []advice.Step{
		advice.Do("if you have deleted or reassigned the partition, nothing is lost, and you can ignore this warning"),
		a.Commands.Apply("if it is lost, restore it from a backup or from a copy of another replica",
			advice.Literal("--from"), advice.Placeholder("BACKUP")),
	}
	d.Choices = otherwise
	d.Recommend(advice.Unclassified, askCluster)
	d.Recommended.More = otherwise
}
