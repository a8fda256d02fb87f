package advice

// WhyDeleteSuffix explains the temporary name in the commands that install a directory.
const WhyDeleteSuffix = "The name that ends in -delete is only temporary, and keeps Kafka from loading a half-finished copy."

// IfInstallationFails says what to do after an error in the commands that install a result.
const IfInstallationFails = "The first mkdir refuses to run them twice. If a later command fails, remove the cause, and continue from that command."

// ProcedureStep is one of the numbered instructions with which the operator installs a result in a cluster.
type ProcedureStep struct {
	Text string
	// Commands carry the step out. Each element is a chain of commands that the operator pastes as a whole.
	Commands []Step
	// FileLines are the contents of a file that the operator must create.
	FileLines []string
}

// StartWhenSafe ends every such list, because the command that made the result hasn't checked the other files of the cluster.
func StartWhenSafe(nodes string) ProcedureStep {
	return ProcedureStep{Text: "Run kafsck status on the log dirs, and start the " + nodes + " when it says yes. " +
		"It may first advise a repair, or ask you to accept the loss of missing records."}
}
