package rebuild

import (
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file explains in plain words why a broker rejects a log. The model of the broker only reports
// the Java exception, which tells an operator little.

// causes describes the faults that a scan of the log can find in one place.
var causes = []struct {
	fault error
	words string
}{
	{recordbatch.ErrChecksum, "the batch there has a wrong checksum"},
	{recordbatch.ErrBadSize, "the batch there has a wrong length"},
	{recordbatch.ErrBadMagic, "the batch there has a wrong magic byte"},
	{recordbatch.ErrTornTail, "the last batch is incomplete"},
	{recordbatch.ErrZeroTail, "the rest of the file is zeros"},
	{recordbatch.ErrZeroHole, "there are zeros instead of a batch"},
	{recordbatch.ErrGarbage, "the bytes there are not a batch"},
}

// batchAt returns the format of the batch at a position, or else what is wrong with the bytes there.
func (s *scan) batchAt(position int64) (magic int8, fault error) {
	o := recordbatch.Options{File: s.segment.Log.Path, From: position, Base: s.segment.BaseOffset}
	for b, err := range recordbatch.NewScanner(s.source, s.source.size, o).Batches() {
		if err != nil {
			return 0, err
		}
		return b.Magic, nil
	}
	return 0, nil
}

// diagnose says why a release stops reading the log, given the result of batchAt for that place. It leaves d.cause
// empty if the format, the framing and the checksum are valid, or if the batch can't be read.
func (s *scan) diagnose(d *Damage, magic int8, fault error, release kafkaversion.Version) {
	d.TooNew = magic > startup.NewestMagic(release)
	stopsAtIntactBatch := fault == nil && !d.TooNew
	if f := s.offsetFault; stopsAtIntactBatch && f != nil && f.Position < d.Position {
		d.misplaced = f
	}
	if d.TooNew {
		d.cause = "the batch there is intact, but its format is too new for Kafka " + release.Name()
	}
	for _, c := range causes {
		if errors.Is(fault, c.fault) {
			d.cause = c.words
			return
		}
	}
}

// refusal returns the error for a log that isn't indexed because of d.
func (d *Damage) refusal(log string) error {
	if d.TooNew {
		return &tooNewError{log, d}
	}
	return fmt.Errorf("%s: %w at %v", log, ErrDamaged, d)
}

// tooNewError is ErrDamaged for an intact log, which only the chosen release treats as damaged.
type tooNewError struct {
	log    string
	damage *Damage
}

func (e *tooNewError) Error() string { return fmt.Sprintf("%s: %v", e.log, e.damage) }

func (e *tooNewError) Unwrap() error { return ErrDamaged }

// reason says what is wrong at the position of the damage.
func (d *Damage) reason() string {
	switch {
	case d.cause != "":
		return d.cause
	case d.Thrown == nil: // only an incomplete batch ends recovery early without an exception
		return "the last batch is incomplete"
	case d.consequence == logsegment.Emptied: // a broker empties the segment after an InvalidOffsetException
		return "the offsets there are out of order"
	case d.consequence == logsegment.Split:
		return "the offsets there don't fit the segment's base offset"
	}
	return "a broker rejects the batch there"
}

// loadError is ErrDamaged for a partition that a broker fails to load. It also wraps the exception.
type loadError struct{ failure *startup.Failure }

func (e *loadError) Error() string {
	where := ""
	if e.failure.Position >= 0 {
		where = fmt.Sprintf(": position %d", e.failure.Position)
	}
	why := ""
	code := finding.Code(e.failure.Reason)
	if about, isCode := finding.Explain(code); isCode && code != finding.LoadFails { // that code names no cause
		why = ", because " + about.Title
	}
	return fmt.Sprintf("%s%s: a broker fails to load the partition here%s", e.failure.File, where, why)
}

func (e *loadError) Is(target error) bool { return errors.Is(ErrDamaged, target) }

func (e *loadError) Unwrap() error { return e.failure }
