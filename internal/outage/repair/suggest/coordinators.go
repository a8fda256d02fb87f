package suggest

import (
	"strings"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// CopyCoordinatorLogs returns the instruction to get the unread replicas of __transaction_state, for a command that reads FETCHED.
func CopyCoordinatorLogs(unread survey.UnreadCopies) string {
	return "copy the coordinator's log, " + unread.Log + ", from " + unread.Holders() + ", which can keep running, " +
		"into a subdirectory of FETCHED for each broker, and look there for a commit"
}

// ConfirmCopies returns the instruction for an operator who has given those copies, of which kafsck can't tell the age.
func ConfirmCopies(unread survey.UnreadCopies) string {
	return "make sure that your copies of " + unread.Log + " are current ones from " + unread.Holders() + ", because an old backup may lack a commit"
}

// WithoutUnreadLogs returns the condition under which the operator may choose an outcome although some logs are unread.
func WithoutUnreadLogs(unread survey.UnreadCopies) string {
	var conditions []string
	if unread.LogDirs {
		conditions = append(conditions, "no other log dir is left to check")
	}
	switch {
	case !unread.OnOtherBrokers():
	case unread.AreCopied:
		conditions = append(conditions, "your copies of "+unread.Log+" are current")
	case unread.UnknownBrokers:
		conditions = append(conditions, "there are no other brokers, or their "+unread.Log+" shows no outcome or is gone for good")
	default:
		conditions = append(conditions, unread.Log+" of "+unread.Holders()+" shows no outcome or is gone for good")
	}
	return "only if " + strings.Join(conditions, ", and ")
}

// StatusWithUnreadLogs returns the step that gets those logs, and runs status with them.
func (c Commands) StatusWithUnreadLogs(unread survey.UnreadCopies) advice.Step {
	switch {
	case unread.LogDirs:
		return c.WithAllLogDirs()
	case unread.AreCopied:
		return advice.Do(ConfirmCopies(unread))
	}
	var from advice.Command
	for _, dir := range c.Typed.From {
		from = from.Args("--from").Paths(dir)
	}
	fetched := advice.Run("--from").With(advice.Placeholder("FETCHED"))
	return c.Status(from.WithFlags(fetched)...).WithInstruction(CopyCoordinatorLogs(unread))
}
