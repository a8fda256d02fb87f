package rebuild

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// WithSystem returns options whose writes go through wrap.
func (o Options) WithSystem(wrap func(place.System) place.System) Options {
	o.system = wrap
	return o
}

// WithRemovedFrom returns the options that rebuilder.RemovedFrom sets.
func (o Options) WithRemovedFrom(p *logdir.Partition) Options {
	o.removedFrom = p
	return o
}
