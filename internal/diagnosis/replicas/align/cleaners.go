package align

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// cleaners estimates how far the log cleaners of a partition's brokers have compacted it. A gap
// above that point can't be explained by compaction. A follower copies the gaps of its leader, so
// any broker's cleaner can have caused a gap in any replica, even if that broker wasn't given.
// The checkpoints here are the replicas' lines in cleaner-offset-checkpoint.
type cleaners struct {
	// checkpointReach is the highest offset that compaction can have reached according to the checkpoints.
	checkpointReach int64
	// mayExceedCheckpoints means that compaction may have gone further without leaving a sign in the
	// batches, because a replica wasn't given or a cleaner is at work.
	mayExceedCheckpoints bool
	// beyondCheckpoints has each replica's signs of compaction from checkpointReach on. beyondOwn has the
	// signs from that replica's own cleaner offset on.
	beyondCheckpoints, beyondOwn []traces

	// newest is the latest timestamp of any batch. retention is delete.retention.ms, or less if a
	// batch's delete horizon implies that, because the setting may be unknown or may have changed.
	newest, retention int64
}

// traces are the signs of compaction in a part of a log.
type traces struct {
	gaps      int   // the number of gaps inside files
	rewritten bool  // a batch has fewer records than offsets, or a delete horizon
	last      int64 // offset of the last batch with a sign
}

// add notes the signs of compaction that the batch e shows at or above the offset from.
func (t *traces) add(e *intact.Entry, from int64) {
	// A batch that kafsck wrote in place of lost ones, or whose damage it has corrected (Healed), is no evidence of a
	// cleaner.
	madeOrCorrectedByRepair := e.SubstitutesLostData() || e.Healed != nil
	if madeOrCorrectedByRepair {
		return
	}
	if e.AfterGap() && e.First > from {
		t.gaps++
		t.last = e.First
	}
	if logcheck.Compacted(&e.Batch) && e.Last >= from {
		t.rewritten = true
		t.last = e.First
	}
}

// proveCompaction reports whether the signs prove compaction. A single gap doesn't, because it may be a
// loss.
func (t traces) proveCompaction() bool { return t.rewritten || t.gaps > 1 }

// watchCleaners starts the estimate from the checkpoints, and updates it with each batch that m reads.
func watchCleaners(m *Merger) *cleaners {
	n := len(m.streams)
	c := &cleaners{
		retention:            m.partition.DeleteRetentionMs,
		mayExceedCheckpoints: m.partition.Partial,
		beyondCheckpoints:    make([]traces, n),
		beyondOwn:            make([]traces, n),
	}
	for i, s := range m.streams {
		// own is the replica's cleaner offset or, if its checkpoint can't be read, the start of its active
		// segment.
		own := s.replica.Compaction.Reach()
		c.checkpointReach = max(c.checkpointReach, own)
		c.mayExceedCheckpoints = c.mayExceedCheckpoints || MayBeCleaning(s.replica.Listing)
		s.onBatch = func(e *intact.Entry) {
			c.beyondCheckpoints[i].add(e, c.checkpointReach)
			c.beyondOwn[i].add(e, own)
			c.addTimes(&e.Batch)
		}
	}
	return c
}

func (c *cleaners) addTimes(b *recordbatch.Batch) {
	c.newest = max(c.newest, b.MaxTimestamp)
	// The cleaner sets the horizon to the time of cleaning plus delete.retention.ms. It cleans a batch after that
	// batch was written, so the setting can't have been larger than this difference.
	if horizon, ok := b.DeleteHorizonMs(); ok {
		c.retention = min(c.retention, horizon-b.MaxTimestamp)
	}
}

// mayHaveExpiredSince reports whether a tombstone that was written after a time can have expired. It measures up to
// the newest batch, because the cleaner only revisits logs that get new records. A negative time means that the batch
// has no timestamp, so expiry can't be ruled out.
func (c *cleaners) mayHaveExpiredSince(time int64) bool {
	return time < 0 || c.newest-time >= c.retention
}

// withinCheckpoints reports whether compaction has stayed below c.checkpointReach, judging by the batches
// read so far.
func (c *cleaners) withinCheckpoints() bool {
	return !c.mayExceedCheckpoints && !slices.ContainsFunc(c.beyondCheckpoints, traces.proveCompaction)
}

// reach returns the offset below which records may have been compacted.
func (c *cleaners) reach() int64 {
	if c.withinCheckpoints() {
		return c.checkpointReach
	}
	return math.MaxInt64
}

// fetchedCleanedAfter reports whether a replica has batches from an offset on that were already
// compacted when it fetched them.
// Signs of compaction above its own cleaner offset are taken to be the work of the leader's cleaner.
func (c *cleaners) fetchedCleanedAfter(replica int, offset int64) bool {
	t := c.beyondOwn[replica]
	return t.proveCompaction() && t.last >= offset
}
