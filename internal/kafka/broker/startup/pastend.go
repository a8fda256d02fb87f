package startup

import (
	"errors"

	"github.com/kafsck/kafsck/recordbatch"
)

// A segment's methods search the log as the broker does, so a wrong index entry misleads them in the same way.

// findPastEnd counts the records that the newest segment still has at or past the log
// end offset after the simulated startup. A broker computes that end from the last
// batch, which it finds with the last entry of the index (LogSegment.readNextOffset).
// If that entry or a later length is wrong, or the offsets of the batches don't rise, records remain
// in the file past that end: fetches from there fail, and new records get the same offsets.
func (l *load) findPastEnd() error {
	// The end doesn't matter if the log fails to load, or if its directory is marked for deletion.
	if !l.prediction.Loads || l.deleting || len(l.segments) == 0 {
		return nil
	}
	s := l.last()
	if possible, err := s.mayHaveRecordsPastEnd(); err != nil || !possible {
		return err
	}
	r, closeFile, err := l.open(s.log)
	if err != nil {
		return err
	}
	defer closeFile()
	// Scan the whole segment, and count the records whose offset is at least the log end offset.
	c := lossCounter{lost: NoLoss(), lostFrom: l.prediction.LogEnd, next: s.base, deletedBelow: l.deletedBelow}
	if l.deletedBelow > s.base {
		if position, err := s.lookup(l.deletedBelow); err == nil { // without a usable index, assume that all is served
			c.servedFrom = position
		}
	}
	o := recordbatch.Options{File: l.dir.abs(s.log.name), Base: max(s.base, 0)}
	err = c.scan(l.ctx, recordbatch.NewScanner(r, s.log.size, o), s.log.size)
	l.prediction.PastEnd = c.lost
	// If this Kafka release doesn't know the format of the batches, blame the release instead of damage.
	if c.newestMagic > NewestMagic(l.options.Version) {
		l.prediction.FormatTooNew = true
	}
	return err
}

// mayHaveRecordsPastEnd reports whether the log may contain records past its end. That
// is impossible if the offsets rise, the last entry of the index refers to an intact
// batch, and the broker's walk from there reaches the end of the file.
func (s *segment) mayHaveRecordsPastEnd() (bool, error) {
	if s.log.size == 0 || s.disordered { // disordered means that recovery found offsets that don't rise
		return s.disordered, nil
	}
	if s.hasUnreadTail {
		return true, nil
	}
	last, err := s.lastIndexed()
	if err != nil {
		return false, err
	}
	// As in LogSegment.translateOffset, find the batch with the offset of the last index entry.
	if _, found, err := s.translateOffset(last); err != nil || !found {
		return true, err
	}
	from, err := s.lookup(last) // the position that the index gives for that offset
	// From position 0, the broker walks the whole log, so the index can't mislead it.
	if err != nil || from <= 0 {
		return false, err
	}
	r, closeFile, err := s.l.open(s.log)
	if err != nil {
		return false, err
	}
	defer closeFile()
	o := recordbatch.Options{File: s.l.dir.abs(s.log.name), From: from, Base: max(s.base, 0)}
	for b, err := range recordbatch.NewScanner(r, s.log.size, o).Batches() {
		if _, damaged := errors.AsType[*recordbatch.CorruptError](err); err != nil && !damaged {
			return false, err
		}
		// Only the first result of the scan matters. The entry is wrong unless an intact batch begins at its
		// position.
		return err != nil || b.Position != from, nil
	}
	return true, nil
}
