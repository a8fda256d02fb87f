package logdir

import "github.com/kafsck/kafsck/recordbatch"

// HeaderReaching returns the header of the first batch that has the offset or a later one. It returns nil if there is
// none that can be read. The view looks each offset up only once, so many bisections of a log share most of their steps.
func (v *View) HeaderReaching(offset int64) *recordbatch.Batch {
	v.headersMutex.Lock()
	defer v.headersMutex.Unlock()
	header, isKnown := v.headers[offset]
	if !isKnown {
		header = v.readHeaderReaching(offset)
		if v.headers == nil {
			v.headers = make(map[int64]*recordbatch.Batch)
		}
		v.headers[offset] = header
	}
	return header
}

func (v *View) readHeaderReaching(offset int64) *recordbatch.Batch {
	for b, err := range v.Batches(ScanOptions{From: offset, Headers: true}) {
		if err == nil && b.LastOffset() >= offset {
			return new(*b)
		}
	}
	return nil
}
