package logdir

import (
	"context"
	"io"
	"path/filepath"
	"slices"
)

// Assume calls read with the partition as it would be if some logs or indexes had another content, or existed at all.
// contents has them by path, and their segments must exist. Nothing is written. The listing is only valid during the call.
func (p *Partition) Assume(ctx context.Context, contents map[string]*io.SectionReader, read func(*Partition) error) error {
	onDisk := p.shared.orNew()
	assumed := *p
	assumed.Segments = slices.Clone(p.Segments)
	assumed.IsAssumed = true
	shared := newSharedState(onDisk.fs)
	shared.partition = &assumed
	shared.logDir = onDisk.logDir
	shared.laterLogDir = onDisk.laterLogDir
	assumed.shared = shared
	// The readers of a view share its open files, so they get these contents in place of the files on the disk.
	v := shared.view.enter(newView(ctx, &assumed))
	defer shared.view.leave()
	for path, content := range contents {
		file := &openFile{r: content, path: path}
		file.size.Store(content.Size())
		v.files.substitute(file)
		assumed.relist(path, content.Size())
	}
	return read(&assumed)
}

// relist gives a log or an index another size in the listing, and adds the file if its segment lacks it.
func (p *Partition) relist(path string, size int64) {
	name := filepath.Base(path)
	e := Entry{Name: name, Path: path, ParsedName: ParseName(name)}
	i, found := p.FindSegment(e.ParsedName.BaseOffset)
	if !found {
		return
	}
	slot := p.Segments[i].File(e.ParsedName.Kind)
	if *slot != nil {
		e = **slot
	}
	e.Size = size
	e.AllocatedBytes = size
	e.Sparse = false
	e.shared = p.shared
	*slot = &e
}
