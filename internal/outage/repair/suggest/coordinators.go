package suggest

import (
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// CopyCoordinatorLogs returns the instruction to get the unread replicas of __transaction_state, for a command that reads FETCHED.
func CopyCoordinatorLogs(unread survey.UnreadCopies) string {
	return "copy the coordinator's log, " + unread.Log + ", from " + unread.Holders() + ", which can keep running, " +
		"into a subdirectory of FETCHED for each broker, and look there for a commit"
}

// WithoutCoordinatorLogs returns the condition under which the operator may choose an outcome although those replicas are unread.
func WithoutCoordinatorLogs(unread survey.UnreadCopies) string {
	if unread.UnknownBrokers {
		return "only if there are no other brokers, or their " + unread.Log + " shows no outcome or is gone for good"
	}
	return "only if " + unread.Log + " of " + unread.Holders() + " shows no outcome or is gone for good"
}

// StatusWithCoordinatorLogs returns the step that gets those replicas, and runs status with them.
func (c Commands) StatusWithCoordinatorLogs(unread survey.UnreadCopies) advice.Step {
	var from advice.Command
	for _, dir := range c.Typed.From {
		from = from.Args("--from").Paths(dir)
	}
	fetched := advice.Run("--from").With(advice.Placeholder("FETCHED"))
	return c.Status(from.WithFlags(fetched)...).WithInstruction(CopyCoordinatorLogs(unread))
}
