package salvage

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// seam is a place between two files of a compacted replica at which another replica has
// batches. The keys tell whether these were lost: the cleaner never removes the latest
// value of a key.
type seam struct {
	// live counts the records there that no later one replaces.
	live int64
	// unseen counts later offsets whose records are in no replica. Each may have been a
	// tombstone that has expired.
	unseen int64
	// stale means that the replica with the batches ends before the cleaner's offset.
	stale bool

	cleanedTo int64
	holder    *stream
}

// seamID names a seam by its stream and the offset at which that goes on.
type seamID struct {
	stream int
	next   int64
}

func (s *stream) seam() seamID {
	if s.head == nil {
		return seamID{s.number, -1}
	}
	return seamID{s.number, s.head.first}
}

// lostBetweenFiles reports whether s, which passes c, has lost it. The first call reads
// the replicas once more.
func (p *pass) lostBetweenFiles(s *stream, c *candidate) (lost bool, err error) {
	if p.job.seams == nil {
		if p.job.seams, err = p.weighSeams(); err != nil {
			return false, err
		}
	}
	at := p.job.seams[s.seam()]
	if at == nil || at.live > at.unseen {
		return true, nil
	}
	if at.live > 0 && !at.stale {
		p.decide(c, s.replica.Path, c.batch.PartitionLeaderEpoch, byCompaction)
	}
	return false, nil
}

// write is a record as the cleaner sees it.
type write struct {
	key       key
	offset    int64
	tombstone bool
	seams     []*seam // in which it lies
}

// latestWrites holds the last committed record of each key that occurs in a seam.
type latestWrites struct {
	decoder     recordbatch.Decoder
	byKey       map[key]write
	uncommitted map[int64][]write // by producer
}

func (p *pass) weighSeams() (map[seamID]*seam, error) {
	ahead := p.again()
	defer ahead.close()
	seams := map[seamID]*seam{}
	latest := latestWrites{byKey: map[key]write{}, uncommitted: map[int64][]write{}}
	latest.decoder.Within(p.ctx)
	unseen := make([]int64, len(ahead.streams)) // so far
	for due := int64(0); ; {
		c, err := ahead.merger.next()
		if err != nil {
			return nil, err
		}
		if c == nil {
			break
		}
		var within []*seam
		for i, s := range ahead.streams {
			if s.stance.kind == lacks {
				unseen[i] += c.last - c.first + 1 - c.records
			}
			if s.stance.kind == lacks || s.stance.kind == holds && s.stance.afterLoss {
				unseen[i] += c.first - due
			}
		}
		for _, s := range ahead.streams {
			if s.stance.kind != passes || !ahead.cleaned(s, c.last) {
				continue
			}
			if seams[s.seam()] == nil {
				cleanedTo, _ := s.replica.checkpointed(logdir.KindCleanerOffsets)
				seams[s.seam()] = &seam{cleanedTo: cleanedTo, holder: c.stream, unseen: -unseen[c.stream.number]}
			}
			within = append(within, seams[s.seam()])
		}
		latest.add(c, within)
		due = c.last + 1
		c.release()
	}
	for id, at := range seams {
		cleanedTo := ahead.streams[id.stream].cleanedTo
		at.unseen += unseen[at.holder.number] + max(0, cleanedTo-ahead.due)
		at.stale, at.holder = at.holder.due < cleanedTo, nil
	}
	return seams, nil
}

func (l *latestWrites) add(c *candidate, within []*seam) {
	b := &c.batch
	if b.IsControl() {
		if outcome, _, ok := endMarker(b, &l.decoder); ok && outcome == Commit {
			for _, w := range l.uncommitted[b.ProducerID] {
				l.apply(w)
			}
		}
		delete(l.uncommitted, b.ProducerID)
		return
	}
	for l.decoder.Reset(b); l.decoder.Next(); {
		r := l.decoder.Record()
		w := write{keyOf(r), r.Offset, !r.HasValue, within}
		switch {
		case !r.HasKey:
		case b.IsTransactional():
			l.uncommitted[b.ProducerID] = append(l.uncommitted[b.ProducerID], w)
		default:
			l.apply(w)
		}
	}
}

func (l *latestWrites) apply(w write) {
	old, known := l.byKey[w.key]
	if known && old.offset > w.offset || !known && w.seams == nil {
		return
	}
	for _, at := range old.seams {
		// The cleaner knew nothing of records beyond its offset.
		if w.offset < at.cleanedTo || old.offset >= at.cleanedTo {
			at.live--
		}
	}
	within := w.seams
	w.seams = nil
	for _, at := range within {
		// A tombstone may expire once the values before it are gone.
		if !w.tombstone || w.offset >= at.cleanedTo && !known {
			at.live++
			w.seams = append(w.seams, at)
		}
	}
	l.byKey[w.key] = w
}
