package deletedlogs

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// A deleted log takes up its space for as long as it is open, so a copy needs as much again. A broker whose disk fills up
// exits, and may tear its other logs. This file keeps the copies from causing that.

const (
	// leastFree and leastInodes are what every write leaves on a disk of the broker.
	leastFree   = 64 << 20
	leastInodes = 64
	// mostReserved limits the room that new copies leave to a busy broker until the operator has stopped it.
	mostReserved = 2 << 30
)

// room decides what may be written to which disk.
type room struct {
	measure func(*place.LiveDir) (logdir.Space, error)
	// reserves are the bytes that a new copy must leave free, by the id of each disk that the broker uses.
	reserves map[string]int64
	// planned are the bytes of the copies that a plan has counted without writing them.
	planned map[string]int64
}

func newRoom() *room {
	return &room{measure: (*place.LiveDir).Space, reserves: make(map[string]int64), planned: make(map[string]int64)}
}

// reserve keeps half of the free space of a log dir's disk for the broker.
func (r *room) reserve(dir *place.LiveDir) {
	space, err := r.measure(dir)
	if _, isReserved := r.reserves[space.ID]; err == nil && !isReserved {
		r.reserves[space.ID] = min(max(space.Free/2, leastFree), mostReserved)
	}
}

// release lets the copies use all the room, because the broker has exited.
func (r *room) release() { clear(r.reserves) }

// plan counts a copy as if it had been written.
func (r *room) plan(dir *place.LiveDir, bytes int64) {
	if space, err := r.measure(dir); err == nil {
		r.planned[space.ID] += bytes
	}
}

// checkCopy returns an error unless a directory has room for the missing part of a copy.
func (r *room) checkCopy(dir *place.LiveDir, bytes int64) error {
	return r.check(dir, bytes, mostReserved)
}

// checkWrite returns an error unless a directory has room for the next write to a copy. The broker uses up the reserve
// while it runs, so a copy that has begun may do that too.
func (r *room) checkWrite(dir *place.LiveDir, bytes int64) error {
	return r.check(dir, bytes, leastFree)
}

func (r *room) check(dir *place.LiveDir, bytes, mostToLeave int64) error {
	space, err := r.measure(dir)
	if err != nil || bytes == 0 {
		return err
	}
	reserve, isBrokersDisk := r.reserves[space.ID]
	toLeave := min(reserve, mostToLeave)
	lacksInodes := isBrokersDisk && space.Inodes > 0 && space.FreeInodes < leastInodes
	if lacksInodes || space.Lacks(r.planned[space.ID]+bytes+toLeave) {
		return &noRoomError{dir: dir.Path, free: space.Free, needed: bytes, reserved: toLeave, lacksInodes: lacksInodes}
	}
	return nil
}

// noRoomError means that a write would leave too little room on a disk.
type noRoomError struct {
	dir                    string
	free, needed, reserved int64
	lacksInodes            bool
}

func (e *noRoomError) Error() string {
	if e.lacksInodes {
		return fmt.Sprintf("the disk of %s has hardly any free inodes, which the broker needs", e.dir)
	}
	message := fmt.Sprintf("the disk of %s has %s free, but the copy needs %s", e.dir, text.Size(e.free), text.Size(e.needed))
	if e.reserved > 0 {
		message += fmt.Sprintf(", and %s must remain for the broker", text.Size(e.reserved))
	}
	return message
}
