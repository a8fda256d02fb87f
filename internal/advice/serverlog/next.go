package serverlog

import (
	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
)

// Next returns what to run on the broker's machine; nothing if the files aren't the cause.
func (c *Cause) Next() advice.Step {
	dir := advice.Placeholder("LOGDIR")
	if c.LogDir != "" {
		dir = advice.Literal(c.LogDir) // of another machine, so never made absolute here
	}
	switch status := advice.Kafsck("status"); {
	case c.next != nil:
		return c.next(dir)
	case c.Kind == Elsewhere, c.Kind == Routine:
		return advice.Step{}
	case c.Code == finding.ReleaseMismatch:
		return advice.Do("check the files against the release", status.Args("--kafka-version").With(advice.Placeholder("VERSION"), dir))
	case c.Code == finding.OwnerMismatch:
		return advice.Do("find all files that the broker's user can't use", status.Args("--user").With(advice.Placeholder("USER"), dir))
	case c.Code.Area() == finding.AreaStart, c.Code == finding.PartitionDuplicate, c.Code == finding.MetaPropertiesConflict:
		return advice.Do("check all log dirs against the broker's configuration", status.Args("--config", "server.properties"))
	default:
		return advice.Do("check the files; this changes nothing", status.Args("--full").With(dir))
	}
}

// Remedies returns what to do about ids, modes and releases. The broker compared these
// with ZooKeeper or other nodes, so a check of its own files may find nothing.
func (c *Cause) Remedies() (remedies []string) {
	if e, _ := finding.Explain(c.Code); c.Code.Area() == finding.AreaStart {
		for _, step := range e.Next {
			if step.Command == "" {
				remedies = append(remedies, step.Do)
			}
		}
	}
	return remedies
}
