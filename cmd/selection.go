package cmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/ratelimit"
	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// selection are the flags that choose what to read from log dirs, and how fast.
// They are the same for all commands that take log dirs.
type selection struct {
	topic         string
	partitions    []int32
	newest        int
	modifiedSince string
	rateLimit     string
}

func (s *selection) addFlags(f *pflag.FlagSet) {
	s.addPartitionFlags(f)
	f.IntVar(&s.newest, "newest", 0, "only the newest `N` segments of each partition")
	f.StringVar(&s.modifiedSince, "modified-since", "", "only segments written since `TIME`: epoch milliseconds or RFC 3339")
	s.addRateFlag(f)
}

// addPartitionFlags adds the flags that choose partitions, for a command that
// needs all segments of each.
func (s *selection) addPartitionFlags(f *pflag.FlagSet) {
	f.StringVar(&s.topic, "topic", "", "in a log dir: only topics that match `GLOB`")
	f.Int32SliceVar(&s.partitions, "partition", nil, "in a log dir: only partitions `N,...`")
	f.Lookup("partition").DefValue = ""
}

func (s *selection) addRateFlag(f *pflag.FlagSet) {
	f.StringVar(&s.rateLimit, "rate-limit", "", "read no faster than `RATE`, as in 100MB/s")
}

// filter checks the flags and returns the filter for the paths.
func (s *selection) filter(paths []string) (logdir.Filter, error) {
	filter := logdir.Filter{Topic: s.topic, Partitions: s.partitions, Newest: s.newest}
	if s.modifiedSince != "" {
		ms, err := parseTimeFlag("modified-since", s.modifiedSince, 0)
		if err != nil {
			return filter, err
		}
		filter.ModifiedSince = time.UnixMilli(ms)
	}
	if err := filter.Validate(); err != nil {
		return filter, usageErrorf("%v", err)
	}
	return filter, choosesSomething(&filter, paths)
}

// choosesSomething returns an error if --topic and --partition match nothing in any
// log dir: a typing error must not look like intact partitions.
func choosesSomething(filter *logdir.Filter, paths []string) error {
	if !filter.ChoosesPartitions() {
		return nil
	}
	for _, path := range paths {
		target, err := logdir.Open(path)
		if err != nil || target.Dir == nil || len(filter.Select(target.Dir.Partitions)) > 0 {
			return nil // errors of a path are reported when it is read
		}
	}
	if len(paths) == 0 {
		return nil
	}
	return fmt.Errorf("%s: no partition in it matches --topic and --partition", strings.Join(paths, ", "))
}

// noteEmpty notes the paths that contain nothing to read: silence, or a verdict on
// no files, must not look like an answer.
func (g *globalOptions) noteEmpty(paths []string, filter *logdir.Filter) {
	if g.quiet {
		return
	}
	for _, path := range paths {
		target, err := logdir.Open(path)
		if err != nil || target.Partition == nil {
			continue // errors of a path are reported when it is read
		}
		p := target.Partition
		switch {
		case p.Unread() != nil: // reported when it is read
		case len(p.Files()) == 0 && len(p.Issues) > 0:
			complain(g.streams.Err, fmt.Errorf("note: %s: no file is in it: there is nothing to look at", path))
		case len(p.Files()) == 0:
			complain(g.streams.Err, fmt.Errorf("note: %s: an empty directory: there is nothing to look at", path))
		case len(p.Segments) > 0 && len(filter.Segments(p.Segments)) == 0:
			complain(g.streams.Err, fmt.Errorf("note: %s: no segment in it was written since then", path))
		}
	}
}

// rate returns the limit in bytes per second; 0 means none.
func (s *selection) rate() (int64, error) {
	if s.rateLimit == "" {
		return 0, nil
	}
	n, err := ratelimit.Parse(s.rateLimit)
	if err != nil {
		return 0, usageErrorf("--rate-limit: %v", err)
	}
	return n, nil
}

// reading returns a function that wraps each file a command reads, to limit the
// rate and to stop when ctx ends.
func (s *selection) reading(ctx context.Context) (ratelimit.Reading, error) {
	rate, err := s.rate()
	if err != nil {
		return nil, err
	}
	limiter := ratelimit.New(rate)
	return func(r io.ReaderAt) io.ReaderAt { return limiter.ReaderAt(ctx, r) }, nil
}

// totalBytes returns how much there is to read below the paths, judging by names
// and sizes. It is for a progress bar: files that can't be listed are ignored here,
// and reported when they are read.
func totalBytes(paths []string, filter logdir.Filter) int64 {
	var total int64
	partition := func(p *logdir.Partition) {
		chosen := filter.Chosen(p)
		for _, e := range p.Files() {
			if chosen(e) {
				total += storedBytes(&e)
			}
		}
	}
	for _, path := range paths {
		target, err := logdir.Open(path)
		if err != nil {
			if disk, size, err := readonly.Open(path); err == nil {
				total += size
				_ = disk.Close()
			}
			continue
		}
		switch {
		case target.File != nil:
			total += storedBytes(target.File)
		case target.Partition != nil:
			partition(target.Partition)
		case target.Dir != nil:
			for _, e := range target.Dir.Files() {
				total += storedBytes(&e)
			}
			for _, ref := range filter.Select(target.Dir.Partitions) {
				if p, err := ref.Open(); err == nil {
					partition(p)
				}
			}
		}
	}
	return total
}

// storedBytes returns how many bytes of a file are read; holes are skipped.
func storedBytes(e *logdir.Entry) int64 {
	if !e.Sparse {
		return e.Size
	}
	f, _, err := logdir.OpenFile(e.Path)
	if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }()
	return f.Stored()
}
