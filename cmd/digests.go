package cmd

import (
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/remote"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/ui"
)

// digestsHelp is a paragraph in the help of the commands that take digests.
const digestsHelp = `

For a broker on another machine, give its digest like a log dir: stop that broker,
run "kafsck scrub --digest FILE LOGDIR..." there, and copy the file.`

// takeDigests moves the digests among the PATHs to the options of a plan.
func (r *request) takeDigests(o *repair.Options) error {
	r.paths, o.Digests = remote.Split(r.paths)
	if len(o.Digests) > 0 && len(r.paths) == 0 && r.Config == "" {
		return errors.New("digests stand for other brokers: give a log dir too, or use kafsck compare")
	}
	return nil
}

// loadDigests reads what takeDigests took.
func loadDigests(s *store.Store, p *ui.Printer, o *repair.Options) (err error) {
	p.Paths = slices.Concat(p.Paths, o.Digests)
	o.Remote, err = remote.Load(s, o.Digests, p.Note)
	return err
}
