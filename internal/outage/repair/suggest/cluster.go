package suggest

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/finding/advice"
)

// QuorumFile is the name that advice gives to the --quorum file.
const QuorumFile = "quorum.txt"

// These are parts of several instructions.
const (
	SaveLeaders = "save the partition leaders"
	SaveWhole   = "the file may be incomplete, so save the output for all topics again"
)

// DescribeTopics returns the kafka-topics.sh command that saves the leaders of a running cluster in a file.
func (c Commands) DescribeTopics() advice.Command {
	file := advice.Literal(advice.LeadersFile)
	if c.Typed.LeadersFile != "" {
		file = advice.Path(c.Typed.LeadersFile)
	}
	return c.Store.Tools().SaveLeaders(file)
}

// ApplyWithLeaders returns the step that runs the repair with the --leaders file.
func (c Commands) ApplyWithLeaders() advice.Step {
	const reason = "apply the repair. If another broker is the leader, the damaged replica goes into OUT, and is fetched again after startup. If not, kafsck asks you again"
	return c.Apply(reason, c.LeadersFlag()...)
}

// StatusWithLeaders returns the step that runs status again with the --leaders file.
func (c Commands) StatusWithLeaders() advice.Step { return c.Status(c.LeadersFlag()...) }

// LeadersFlag returns --leaders with its file, unless the operator has typed it.
func (c Commands) LeadersFlag() advice.Command {
	if c.Typed.LeadersFile != "" {
		return nil
	}
	return advice.Run("--leaders", advice.LeadersFile)
}

// AskLeaders returns the choice that resolves a decision if other brokers are running.
func (c Commands) AskLeaders() advice.Step {
	step := c.ApplyWithLeaders()
	step.Commands = slices.Insert(step.Commands, 0, c.DescribeTopics())
	step.InQuestion = true
	return step.WithInstruction("if other brokers are running, " + SaveLeaders + ", and then " + step.Instruction)
}

// IfDeleted returns the condition that shows that a topic was deleted, and isn't merely missing from
// a truncated --leaders file.
func (c Commands) IfDeleted(topic string) string {
	return fmt.Sprintf(`only if "%s" finds no such topic, or not this broker among its replicas`, c.Store.Tools().DescribeTopic(topic).Line())
}

// DescribeQuorum asks the running controllers how far each has replicated the metadata log.
func (c Commands) DescribeQuorum() advice.Command {
	file := advice.Literal(QuorumFile)
	if c.Typed.QuorumFile != "" {
		file = advice.Path(c.Typed.QuorumFile)
	}
	return c.Store.Tools().SaveQuorum(file)
}

// QuorumFlag returns --quorum with its file, unless the operator has typed it.
func (c Commands) QuorumFlag() advice.Command {
	if c.Typed.QuorumFile != "" {
		return nil
	}
	return advice.Run("--quorum", QuorumFile)
}
