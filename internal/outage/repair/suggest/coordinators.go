package suggest

import (
	"strings"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// CopyCoordinatorLogs returns the step that copies the unread replicas of __transaction_state to FETCHED, and then runs a command
// that reads them.
func CopyCoordinatorLogs(unread survey.UnreadCopies, read advice.Command) advice.Step {
	instruction := "look for a commit in the coordinator's log on " + unread.Holders() + ", which can keep running. "
	if !unread.AreFewBrokers() {
		copies := advice.FetchDirs(advice.RemoteDirs{Host: "MACHINE", Paths: []string{"LOGDIR/" + unread.Log}, Into: "MACHINE"})
		const repeat = "Repeat the scp for each of them, into a subdirectory of its own. MACHINE is its host, and LOGDIR its log dir"
		return advice.Do(instruction+repeat, append(copies, read)...)
	}
	sources := WantedReplicas{}
	sources.Add(unread.Log, unread.Brokers...)
	return advice.Do(instruction+"BROKERn is the host of broker n, and LOGDIR its log dir", append(sources.copyCommands(), read)...)
}

// ConfirmCopies returns the instruction for an operator who has given those copies, of which kafsck can't tell the age.
func ConfirmCopies(unread survey.UnreadCopies) string {
	return "make sure that your copies of " + unread.Log + " are current ones from " + unread.Holders() + ", because an old backup may lack a commit"
}

// WithoutUnreadLogs returns the condition under which the operator may choose an outcome although some logs are unread.
func WithoutUnreadLogs(unread survey.UnreadCopies) string {
	var conditions []string
	switch {
	case !unread.OnOtherBrokers():
	case unread.AreCopied:
		conditions = append(conditions, "your copies of "+unread.Log+" are current")
	case unread.UnknownBrokers:
		conditions = append(conditions, "there are no other brokers, or their "+unread.Log+" shows no outcome or is gone for good")
	default:
		conditions = append(conditions, unread.Log+" of "+unread.Holders()+" shows no outcome or is gone for good")
	}
	if unread.MayBeOnDisks() {
		conditions = append(conditions, "no other log dir is left to check")
	}
	return "only if " + strings.Join(conditions, ", and ")
}

// IfOnlyBroker returns the condition of the choice for a broker of which no file shows whether it has peers.
func IfOnlyBroker(unread survey.UnreadCopies) string {
	if unread.MayBeOnDisks() {
		return "if there are no other brokers or log dirs"
	}
	return "if there are no other brokers"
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
	return CopyCoordinatorLogs(unread, c.Status(from.WithFlags(fetched)...).Commands[0])
}
