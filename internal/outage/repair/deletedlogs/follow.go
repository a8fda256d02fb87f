package deletedlogs

import (
	"context"
	"errors"
	"io"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file keeps the copy of one log up to date.

// overlap is how much of a copy's end is compared with the source before each write.
const overlap = 4096

var errDiverged = errors.New("the log keeps changing in other ways than by growing")

// followedLog is a deleted log and its copy.
type followedLog struct {
	// Log is what the operator is told.
	Log
	source *source
	// logDir has the log's place. It is nil if there is none.
	logDir *place.LiveDir
	// copy is nil until a file for it has been opened.
	copy     *place.GrowingFile
	verified verification

	// idleRounds counts the rounds since the broker has closed the log. It is 0 until then.
	idleRounds int
	// wasNewest means that the log was the newest of its partition when the rescue found it, so that it may grow.
	wasNewest bool
	// hasDiverged means that an earlier copy was given up, because the source didn't continue it.
	hasDiverged bool
	// wasPlaceInUse means that the broker has been seen to use another file in the log's place, which is then the newer one.
	wasPlaceInUse bool
	// isReported means that the operator knows of the current copy, and isDurable that it was synced since it was opened.
	isReported, isDurable bool
	// failure is the reason why the copy is incomplete, or nil.
	failure error
}

func (log *followedLog) nameInLogDir() string { return nameInLogDir(log.source.Place) }

func nameInLogDir(logPlace string) string {
	return filepath.Join(filepath.Base(filepath.Dir(logPlace)), filepath.Base(logPlace))
}

// useCopy makes a file the copy. An earlier copy stays on its disk as it is.
func (log *followedLog) useCopy(t target, reason Reason, cause error) error {
	file, err := t.open(log.source)
	if err != nil {
		return err
	}
	log.closeCopy()
	log.copy = file
	log.Copy = file.Path()
	log.Reason = reason
	log.Cause = cause
	log.Present = 0
	if t.prefix != nil {
		log.Present = t.prefix.Size()
	}
	log.IsDamaged = false
	log.verified = verification{}
	log.isReported = false
	log.isDurable = false
	return nil
}

func (log *followedLog) closeCopy() {
	if log.copy != nil {
		_ = log.copy.Close() // the copy was synced, or is given up
		log.copy = nil
	}
}

// hasNews reports whether the source has another size than its copy. It takes a single system call.
func (log *followedLog) hasNews() bool {
	info, err := log.source.file.Stat()
	return err != nil || log.copy == nil || info.Size() != log.Size
}

// catchUp copies what is new in a log. If its copy has been deleted or can't be continued, it begins another one.
func (r *rescue) catchUp(ctx context.Context, log *followedLog) (err error) {
	if log.copy != nil {
		switch now, err := log.copy.Locate(); {
		case err != nil || !now.IsDeleted:
		case logdir.IsDiscardedByBroker(now.Path): // retention or compaction has taken the copy for the log itself
			return nil
		default:
			log.closeCopy()
		}
	}
	const mostCopies = 3
	for range mostCopies {
		if log.copy == nil {
			if err := r.beginCopy(ctx, log); err != nil {
				return err
			}
		}
		err = r.extend(ctx, log)
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case logdir.IsGone(log.source.errorAt(log.Size)): // another place for the copy wouldn't help
			return err
		case errors.Is(err, errDiverged):
			log.hasDiverged = true
			log.closeCopy()
		default:
			if err := r.leavePlace(ctx, log, err); err != nil {
				return err
			}
		}
	}
	return err
}

// leavePlace moves on to the output directory after an error. If that fails too, the log keeps its copy, which a later
// round may be able to continue.
func (r *rescue) leavePlace(ctx context.Context, log *followedLog, cause error) error {
	if log.Reason != InPlace {
		return cause
	}
	if _, isFull := errors.AsType[*noRoomError](cause); isFull {
		return r.beginInOutput(ctx, log, NoRoom, cause)
	}
	return r.beginInOutput(ctx, log, WriteFailed, cause)
}

// extend appends to a copy what it lacks. It returns errDiverged if the copy is no longer a prefix of the source.
func (r *rescue) extend(ctx context.Context, log *followedLog) error {
	copied, errOfCopy := log.copy.Stat()
	original, errOfSource := log.source.file.Stat()
	if err := errors.Join(errOfCopy, errOfSource); err != nil {
		return err
	}
	log.Size = copied.Size()
	end := original.Size()
	if isOpen := log.idleRounds == 0; isOpen {
		var err error
		if end, err = log.source.writtenEnd(log.Size, end, r.copying); err != nil {
			return err
		}
	}
	for {
		next, position, err := log.nextPiece(end, r.copying)
		if err != nil {
			return err
		}
		// The comparison comes after the read, so that it also notices a truncation during that read.
		continues, err := log.source.equals(ctx, log.copy, max(0, log.Size-overlap), log.Size, r.comparing)
		switch {
		case err != nil:
			return err
		case !continues:
			return errDiverged
		case len(next) == 0:
			return nil
		}
		if err := r.room.checkWrite(log.copy.Dir, int64(len(next))); err != nil {
			return err
		}
		if err := r.write(log.copy, next, position); err != nil {
			return err
		}
		log.Size = position + int64(len(next))
	}
}

// nextPiece reads what follows the copy's end, up to another position or to the next hole. Of a hole, it returns only the
// last zero, so that the copy takes no more room than the source.
func (log *followedLog) nextPiece(end int64, buffer []byte) (piece []byte, position int64, err error) {
	position = log.Size
	if position >= end {
		return nil, position, nil
	}
	if data := log.source.nextData(position, end); data > position {
		position = data - 1
		end = data
	} else {
		end = log.source.nextHole(position, end)
	}
	n, err := log.source.file.ReadAt(buffer[:min(end-position, int64(len(buffer)))], position)
	if errors.Is(err, io.EOF) { // the source has shrunk meanwhile
		err = nil
	}
	return buffer[:n], position, err
}
