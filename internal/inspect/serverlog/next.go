package serverlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file chooses the command that kafsck explain suggests for a cause. Unknown parts of its place are printed as
// placeholders, such as LOGDIR.

// Next returns what to run on the broker's machine. It always ends with kafsck status, because a message doesn't show that the
// files are intact. For example, a startup that fails at a missing key store empties the checkpoint of log start offsets.
func (c *Cause) Next() advice.Step {
	check := advice.CheckBeforeStart(c.logDirWords()...).
		WithInstruction("before you start or restart the broker, check whether that is safe (this changes nothing)")
	step := c.examination()
	if step.IsZero() {
		check.Why = "this message doesn't show whether the broker's files are intact"
		return check
	}
	if c.Restarted {
		step.Instruction = "if the problem is still there, " + step.Instruction
	}
	if !step.EndsWithStatus() {
		step.Later = append(step.Later, check)
	}
	return step
}

// NextForAny returns the step for an exception that can have any of several causes, if the operator can't narrow them down. It
// is that of the first cause which a check of the files can find, or else of the first cause.
func NextForAny(causes []*Cause) advice.Step {
	withCode := slices.IndexFunc(causes, func(c *Cause) bool { return c.Code != "" })
	step := causes[max(0, withCode)].Next()
	step.Why = ""
	return step.WithInstruction("otherwise, " + step.Instruction)
}

// Details returns the step that explains the finding of a cause, or the zero Step if the message doesn't prove one.
func (c *Cause) Details() advice.Step {
	if !c.HasCertainCode() {
		return advice.Step{}
	}
	return advice.Explain(string(c.Code))
}

// HasCertainCode reports whether a cause has a code, and its message has no other possible explanation.
func (c *Cause) HasCertainCode() bool { return c.Code != "" && len(c.PossibleCauses) == 0 }

// examination returns the step that finds out more about the cause, or the zero Step if that isn't in the log dirs.
func (c *Cause) examination() advice.Step {
	switch status := advice.Kafsck("status"); {
	case c.nextCommand != nil:
		return c.nextCommand(&c.Place) // the message has a command of its own, such as showRecord below
	case c.Kind == CauseOutsideLogDirs, c.Kind == Routine: // the cause is in the configuration, the machine or the network
		return advice.Step{}
	case c.Code == finding.ReleaseMismatch:
		return advice.Do("check whether the files suit the broker's Kafka release", status.Args("--kafka-version").With(advice.Placeholder("VERSION")).With(c.logDirWords()...))
	case c.Code == finding.OwnerMismatch:
		return checkOwners(&c.Place)
	case c.Code.Area() == finding.AreaStart, c.Code == finding.PartitionDuplicate, c.Code == finding.MetaPropertiesConflict:
		return advice.Do("check all log dirs against the broker's configuration", status.Args("--config", "server.properties"))
	default:
		return advice.Do("check the broker's files (this changes nothing)", status.Args("--full").With(c.logDirWords()...))
	}
}

// logDirWords returns the log dirs as arguments. They are on another machine, so they are
// never made absolute here.
func (p *Place) logDirWords() []advice.Word {
	if p.LogDir == "" {
		return []advice.Word{advice.Placeholder("LOGDIR")}
	}
	return advice.Run(p.LogDirs()...)
}

func onLogDirs(reason string, command ...string) func(*Place) advice.Step {
	return func(p *Place) advice.Step {
		return advice.Do(reason, advice.Kafsck(command...).With(p.logDirWords()...))
	}
}

// replica returns the directory of the partition on this broker.
func (p *Place) replica() advice.Word {
	if p.LogDir == "" {
		return p.replicaIn("LOGDIR")
	}
	return advice.Literal(p.LogDir + "/" + cmp.Or(p.Partition, "PARTITION"))
}

// replicaIn returns the directory of the partition in a log dir that the operator fills in.
// The name of a partition needs no quotes.
func (p *Place) replicaIn(placeholder string) advice.Word {
	return advice.Placeholder(placeholder + "/" + cmp.Or(p.Partition, "PARTITION"))
}

// showRecord dumps the record at which a consumer fails.
func showRecord(p *Place) advice.Step {
	offset := advice.Placeholder("OFFSET")
	if p.Offset != nil {
		offset = advice.Literal(text.Int(*p.Offset))
	}
	dump := advice.Kafsck("dump", "--offset").With(offset)
	return advice.Do("show the record at which the consumer fails", dump.With(p.replica()))
}

// findLargeSnapshots lists the producer snapshots above 1 MiB. Each producer takes 46 bytes. Such a snapshot
// is valid, so kafsck status wouldn't name it.
func findLargeSnapshots(p *Place) advice.Step {
	find := advice.Run("find").With(p.logDirWords()...).Args("-name", "*.snapshot", "-size", "+1024k")
	return advice.Do("after you have raised -Xmx, look for partitions with more than about 20,000 producers", find)
}

// checkForRelease is for a failure that only some releases have.
func checkForRelease(p *Place) advice.Step {
	status := advice.Kafsck("status", "--full", "--kafka-version").With(advice.Placeholder("VERSION"))
	return advice.Do("check the files of the stopped broker; VERSION is its exact release, such as 4.1.1", status.With(p.logDirWords()...))
}

func checkOwners(p *Place) advice.Step {
	status := advice.Kafsck("status", "--user").With(advice.Placeholder("USER"))
	return advice.Do("find all files that USER, the broker's user, can't use", status.With(p.logDirWords()...))
}

// showOwner suggests ls for a log dir that may be empty, because kafsck status doesn't recognise an empty log dir.
func showOwner(p *Place) advice.Step {
	return advice.Do("check whether the broker's user can write to the directory", listOwner(p.LogDir, "DIRECTORY"))
}

// showOwnerOfParent is for a log dir that doesn't exist.
func showOwnerOfParent(p *Place) advice.Step {
	parent := p.LogDir[:strings.LastIndexAny(p.LogDir, `/\`)+1]
	return advice.Do("check whether the broker's user can write to the parent directory", listOwner(parent, "PARENT"))
}

// listOwner returns the command that shows who may use a directory on the broker's machine.
func listOwner(dir, placeholder string) advice.Command {
	switch {
	case dir == "":
		return advice.Run("ls", "-ldn").With(advice.Placeholder(placeholder))
	case windowsPath.MatchString(dir):
		return advice.Run("icacls", dir)
	}
	return advice.Run("ls", "-ldn", dir)
}

func checkLeader(*Place) advice.Step {
	return advice.Do("check the files of the partition's leader (this changes nothing)", advice.Kafsck("status", "--full").With(advice.Placeholder("LEADER-LOGDIR")))
}

func compareReplicas(p *Place) advice.Step {
	return advice.Do("compare this replica with a copy of the leader's replica", advice.Kafsck("compare").With(p.replica(), p.replicaIn("LEADER-LOGDIR")))
}

func checkAllNodes(p *Place) advice.Step {
	status := advice.Kafsck("status").With(p.logDirWords()...)
	return advice.Do("check this node together with copies of the controllers' log dirs", status.With(advice.Placeholder("CONTROLLER-LOGDIR...")))
}
