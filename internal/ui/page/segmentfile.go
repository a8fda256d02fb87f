package page

import (
	"bufio"
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/lookup"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/recordbatch"
)

// File is where the page of a segment is written.
type File struct {
	Path    string
	Replace bool
}

// WriteSegment writes the page of a segment, with a lookup in it unless r is nil. source
// is what the user named. The file appears under its name only when it is complete. If
// only the index can't be read, the page has none, and that is the error.
func (f File) WriteSegment(ctx context.Context, source string, files logdir.Segment, version string, r *lookup.Result) ([]*recordbatch.CorruptError, error) {
	if !files.Log.File.HasOffset {
		return nil, fmt.Errorf("%s: a page needs a .log named by its base offset", files.Log.Path)
	}
	log, size, err := files.Log.Open()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	set, file, err := place.NewFile(f.Path, place.FileOptions{Sources: []string{files.Log.FS().Actual(source)}, Replace: f.Replace})
	if errors.Is(err, place.ErrThere) {
		return nil, fmt.Errorf("%w; --force replaces it", err)
	} else if err != nil {
		return nil, err
	}
	s, err := ReadSegment(ctx, log, size, files.Log.Path, files.BaseOffset)
	if err != nil {
		return nil, errors.Join(err, set.Discard())
	}
	unread := s.readIndexFile(files.Index)
	out := bufio.NewWriter(file)
	if err := errors.Join(s.Write(out, version, r), out.Flush()); err != nil {
		return s.Damage, errors.Join(err, set.Discard())
	}
	return s.Damage, errors.Join(unread, set.Commit(nil))
}

func (s *Segment) readIndexFile(e *logdir.Entry) error {
	if e == nil {
		return nil // the page states that there is none
	}
	f, size, err := e.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	r := indexfile.NewOffsetReader(f, size, s.BaseOffset)
	r.File = e.Path
	return s.ReadIndex(r)
}
