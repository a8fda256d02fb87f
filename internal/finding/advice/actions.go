package advice

import (
	"fmt"
	"slices"
)

// Do returns a step that is safe beside a running broker.
func Do(instruction string, commands ...Command) Step {
	return Step{Instruction: instruction, Commands: commands}
}

// Change returns a step that changes a log dir, so its broker must be stopped.
func Change(instruction string, commands ...Command) Step {
	return Step{Instruction: instruction, Commands: commands, StopBrokerFirst: true}
}

// Explain shows the explanation of a finding code.
func Explain(code string) Step {
	return Do("read what this problem means, and what to do about it", Kafsck("explain", code))
}

// Repair repairs log dirs in place, and keeps the replaced files in Out. flags are more flags of the command.
func Repair(paths []string, flags ...Word) Step {
	return Change("repair it", Kafsck("repair", "--apply", "--keep-in").With(Out).With(flags...).Paths(paths...))
}

// Repairs reports whether one of the commands is "kafsck repair --apply".
func (s Step) Repairs() bool {
	apply := Kafsck("repair", "--apply")
	return slices.ContainsFunc(s.Commands, func(c Command) bool { return c.beginsWith(apply) })
}

// CheckBeforeStart is the last step of a command that hasn't checked the logs, because only kafsck status says that a broker
// may start. logDirs are paths or placeholders.
func CheckBeforeStart(logDirs ...Word) Step {
	return Do("before you start the broker, check whether that is safe (this changes nothing)", Kafsck("status").With(logDirs...))
}

// EndsWithStatus reports whether the last thing that a step asks for is "kafsck status".
func (s Step) EndsWithStatus() bool {
	if len(s.Later) > 0 {
		return s.Later[len(s.Later)-1].EndsWithStatus()
	}
	return len(s.Commands) > 0 && s.Commands[len(s.Commands)-1].beginsWith(Kafsck("status"))
}

// RaiseIndexSize is the instruction for a limit that leaves too little room for an index.
const RaiseIndexSize = "raise segment.index.bytes (the default is 10 MiB)"

// MakeReadable returns the advice for a file that kafsck can't read.
func MakeReadable() Step {
	step := Do("fix the cause of the read error, and run this command again")
	step.Why = "data that kafsck can't read may be intact or damaged. The usual causes are permissions, a missing mount and a failing disk"
	return step
}

// MakeWritable returns the advice that replaces any step which would have to change read-only files.
func MakeWritable() Step {
	return Step{Instruction: "the files are read-only, so remount the disk as writable, or repair a writable copy of them", ReadOnly: true}
}

// RebuildIndex replaces the damaged indexes of partitions.
func RebuildIndex(paths ...string) Step {
	return Change("rebuild the damaged indexes", Kafsck("rebuild-index", "--only-damaged", "--in-place").Paths(paths...))
}

// RebuildSparseIndex replaces all indexes of partitions. A sparse one is not damaged, so
// --only-damaged would leave it.
func RebuildSparseIndex(paths ...string) Step {
	return Change("if you want faster lookups, rebuild the indexes with the configured index.interval.bytes (4096 by default)", Kafsck("rebuild-index", "--in-place").Paths(paths...))
}

// RebuildIndexElsewhere is RebuildIndex for read-only partitions. It writes to Out.
func RebuildIndexElsewhere() Step {
	return Do("the files are read-only, so make the partition writable and check again, or write new indexes to another disk", Kafsck("rebuild-index", "--only-damaged", "--out-dir").With(Out))
}

// RebuildSnapshots rebuilds the producer snapshots of partitions from their logs.
func RebuildSnapshots(paths ...string) Step {
	return Change("rebuild the producer snapshots", Kafsck("rebuild-index", "--kinds", "snapshot", "--in-place").Paths(paths...))
}

// RebuildMetadata restores a cluster's metadata from its log dirs, into Out.
func RebuildMetadata(dirs []string, flags ...Word) Step {
	return Do("rebuild the cluster's metadata from the log dirs", Kafsck("rebuild-metadata").Paths(dirs...).Args("--out-dir").With(Out).With(flags...))
}

// Salvage copies the intact records of partitions to Out. flags are more flags of the
// command.
func Salvage(paths []string, flags ...Word) Step {
	return Do("write a repaired copy with all intact records, leaving out what stays damaged", Kafsck("salvage").Paths(paths...).With(flags...).Args("--out-dir").With(Out))
}

// SalvageWithOtherCopy writes a partition to Out, with its gaps filled from a replica or a backup that the operator
// names.
func SalvageWithOtherCopy(path string) Step {
	return Salvage([]string{path}, Literal("--from"), Placeholder("OTHER-DIR")).WithInstruction("merge both copies of the partition into a new directory")
}

// Chown gives directories and their files to the broker's user.
func Chown(uid, gid int, paths ...string) Step {
	return Change("make the broker's user the owner of the files", Run("chown", "-R", fmt.Sprintf("%d:%d", uid, gid)).Paths(paths...))
}

// Permit lets the owner of the files in some directories read and write them.
func Permit(paths ...string) Step {
	return Change("let the owner read and write the files", Run("chmod", "-R", "u+rwX").Paths(paths...))
}

// Action classifies the advice for a problem. Scripts read it in the JSON of status.
type Action string

// The actions.
const (
	ToStart           Action = "start"   // start the broker, which repairs the damage
	ToSave            Action = "save"    // save the records before startup
	ToRestore         Action = "restore" // get the records from another copy; also the default for open decisions
	ToRepair          Action = "repair"
	ToRebuildIndex    Action = "rebuild-index"
	ToRebuildMetadata Action = "rebuild-metadata"
	ToChown           Action = "chown"
	ToWait            Action = "wait" // check again once the broker is stopped
	Unclassified      Action = "none" // there is no advice, or it fits none of the other actions
)
