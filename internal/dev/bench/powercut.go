package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// powerCut is a single broker whose newest segments have all lost their ends.
type powerCut struct {
	partitions int
	size       int // of each segment, in bytes
	// transactional puts all records into transactions, of which the last one loses its marker.
	transactional bool
}

func fullPowerCut(partitions int) powerCut { return powerCut{partitions: partitions, size: 50e6} }

// afterPowerCut is the repair that gives up the lost ends.
const afterPowerCut = "repair --apply --accept-loss * --keep-in OUT"

func (p powerCut) segment() *batchtest.Segment {
	const producer, perTransaction = 7, 10
	s := batchtest.NewSegment(0)
	record := batchtest.KV("key", fmt.Sprintf("%04000d", 1))
	for offset := int64(0); len(s.Data) < p.size || offset%perTransaction != 0; offset++ {
		b := batchtest.NewBatch(offset, firstTime+offset, record)
		switch {
		case p.transactional && offset%perTransaction == perTransaction-1:
			b = batchtest.Marker(offset, firstTime+offset, producer, 0, true, 1)
		case p.transactional:
			sequence := int32(offset - offset/perTransaction)
			b = b.WithProducer(producer, 0, sequence).WithAttributes(batchtest.AttrTransactional)
		}
		s.Add(b)
	}
	return s
}

// write writes the log dir. In turns, a log ends within a batch, in zeros, and between two batches.
func (p powerCut) write(root string) error {
	const lostBatches, torn = 3, 1000
	s := p.segment()
	end := s.Layout.Batches[len(s.Layout.Batches)-lostBatches].Position
	err := broker{segments: []*batchtest.Segment{s}, partitions: p.partitions, killed: true}.write(root)
	for n := 0; n < p.partitions && err == nil; n++ {
		log := filepath.Join(root, fmt.Sprint("t-", n), batchtest.FileName(0, ".log"))
		switch n % 3 {
		case 0:
			err = os.Truncate(log, end+torn)
		case 1:
			err = errors.Join(os.Truncate(log, end+torn), os.Truncate(log, int64(len(s.Data))))
		default:
			err = os.Truncate(log, end)
		}
	}
	nothingFlushed := batchtest.OffsetCheckpoint()
	return errors.Join(err, os.WriteFile(filepath.Join(root, "recovery-point-offset-checkpoint"), nothingFlushed, 0o644))
}

// printPowerCut prints what it costs to check and to repair a broker after a power cut.
func (b *bench) printPowerCut() (err error) {
	root, err := b.built(input{"power-cut", 200})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(root)) }() // a later run can't use the repaired files
	fmt.Println(waysHeader)
	const recordsLost = 3
	for _, line := range []string{"status", "status --full", afterPowerCut} {
		err = errors.Join(err, b.printWay("a power cut", func(run runner, out string) ([]string, error) {
			if said, code := run(arguments(line+" DIR", root, out)); code != recordsLost {
				return nil, fmt.Errorf("%s: exit %d:\n%s", line, code, said)
			}
			return []string{line}, nil
		}))
	}
	if said, failed := exec.Command(b.kafsck, "status", root).CombinedOutput(); failed != nil {
		err = errors.Join(err, fmt.Errorf("status after the repair: %w:\n%s", failed, said))
	}
	return err
}
