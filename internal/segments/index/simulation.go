package index

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/index/simulate"
)

// Simulation describes the indexes that a log, or a whole partition, would have with each of several values of
// index.interval.bytes. kafsck index --simulate prints it, to help the operator choose a value.
type Simulation struct {
	Results           []simulate.Simulation
	Smallest, Largest int64                // the sizes of the smallest and the largest batch, in bytes
	MaxIndexSize      store.Setting[int64] // the partition's segment.index.bytes
}

// ConfigureSimulation sets the options that the store for Simulate needs. A simulation reads only logs, so a path that
// names an index stands for its .log.
func ConfigureSimulation(o *store.Options) {
	o.IndexMeansLog = true
	o.Scope = store.Scope{Logs: true}
}

// Simulate yields a Simulation for each .log that the user has selected, with one result for each of intervals, which
// are values of index.interval.bytes. If segmentBytes is positive, it yields one for each whole partition instead,
// with that value as segment.bytes. The findings about the headers of the logs, and about offsets that are missing beside
// them, go to report at once, because a damaged log can have very many. The sequence continues after an error, unless the
// run was cancelled.
func Simulate(ctx context.Context, s *store.Store, intervals []int64, segmentBytes int64, report func(...finding.Finding)) iter.Seq2[*Simulation, error] {
	return func(yield func(*Simulation, error) bool) {
		// simulateAll returns whether to continue.
		simulateAll := func(chosen store.Selection) bool {
			t, v, logs := chosen.Target, chosen.View, chosen.Logs()
			simulated := func(name string, logs []logdir.Entry) bool {
				settings := simulatedSettings{intervals, segmentBytes, s.Config(v.Partition).MaxIndexSize}
				return simulateLogs(ctx, s, v, name, logs, settings, report, yield)
			}
			switch {
			case t.File != nil && t.File.ParsedName.Kind != logdir.KindLog:
				return yield(nil, fmt.Errorf("%s: --simulate needs a .log or a partition", t.Path))
			case len(logs) == 0: // only an error if the user named this partition, and not its log dir
				return t.LogDir != nil || yield(nil, outcome.Incomplete.Mark(fmt.Errorf("%s: contains no .log file", t.Path)))
			case segmentBytes > 0 && t.File == nil:
				return simulated(v.Path, logs)
			}
			for i := range logs {
				if !simulated(logs[i].Path, logs[i:i+1]) {
					return false
				}
			}
			return true
		}
		for chosen, err := range s.Walk(ctx, logdir.OwnSegments) {
			if err != nil && !yield(nil, err) || err == nil && !simulateAll(chosen) {
				return
			}
		}
	}
}

// simulatedSettings are the settings that the user wants to try, and the one that stays as the partition has it.
type simulatedSettings struct {
	intervals    []int64
	segmentBytes int64
	maxIndexSize store.Setting[int64]
}

// simulateLogs yields one simulation for the batches of all given logs, and returns whether to continue.
func simulateLogs(ctx context.Context, from *store.Store, v *logdir.View, name string, logs []logdir.Entry, settings simulatedSettings,
	report func(...finding.Finding), yield func(*Simulation, error) bool) bool {
	var simulators []*simulate.Simulator
	for _, interval := range settings.intervals {
		simulators = append(simulators, simulate.New(simulate.Rule{
			Interval:     interval,
			SegmentBytes: jsonvalue.Offset(settings.segmentBytes),
			MaxIndexSize: settings.maxIndexSize.Value,
		}))
	}
	s := &Simulation{Smallest: math.MaxInt64, MaxIndexSize: settings.maxIndexSize}
	previousLastOffset := int64(-1)
	for step, err := range assess.In(from).Scan(ctx, v, logdir.ScanOptions{Logs: logs, Headers: true, IsLastRead: true}) {
		if err != nil && (!yield(nil, err) || errors.Is(err, context.Canceled)) {
			return false
		}
		if step.Finding != nil {
			report(*step.Finding)
		}
		b := step.Batch
		if b == nil {
			continue
		}
		for _, simulator := range simulators {
			simulator.Append(simulate.BatchOf(b, previousLastOffset))
		}
		previousLastOffset = b.LastOffset()
		s.Smallest = min(s.Smallest, b.Size)
		s.Largest = max(s.Largest, b.Size)
	}
	for _, simulator := range simulators {
		result := simulator.Result()
		result.File = name
		s.Results = append(s.Results, result)
	}
	return yield(s, nil)
}
