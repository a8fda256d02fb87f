package advice

// rescue begins each command that rescues the deleted logs of a running broker. --rescue comes before --apply, so that
// such a command doesn't count as a repair.
var rescue = Kafsck("repair", "--rescue")

// RescueDeletedLogs returns the command that saves the deleted logs which a running broker has open. The arguments are one
// of that broker's log dirs, and any further flags.
func RescueDeletedLogs(arguments ...Word) Command {
	return rescue.Args("--apply", "--keep-in").With(Out).With(arguments...)
}

// RescueIsUrgent says why a rescue can't wait. A broker exits if it fails to rename a deleted log, to create a file in a
// deleted directory, or to read the cleaner's checkpoint.
const RescueIsUrgent = "this is urgent, because retention, compaction or a segment roll can make the broker exit"
