package lookup

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// ShowIfCommitted returns the step that shows the outcome of a record's transaction, for which the rest of the log must be read.
func (p *Partition) ShowIfCommitted(offset int64) advice.Step {
	return advice.Do("this command prints the record if read_committed consumers should get it",
		advice.Kafsck("dump", "--committed", "--offset", text.Int(offset)).Paths(p.Path))
}
