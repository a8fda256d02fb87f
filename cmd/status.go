package cmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/stream/readonly"
	"github.com/kafsck/kafsck/sanity"
)

// statusFlags are the flags of status.
type statusFlags struct {
	all, full bool
	config    string
	metadata  metadataFlag
	selection

	broker *statefile.ServerProperties                                // what config contains
	found  func(func(*finding.Finding) error) (sanity.Summary, error) // see status.Options
}

func newStatusCommand(global *globalOptions) *cobra.Command {
	var flags statusFlags
	command := &cobra.Command{
		Use:   "status [flags] PATH...",
		Short: "Show on one screen whether the data is safe and the broker may start",
		Long: `Answer three questions: Is my data safe? What happens if I start this broker? What
do I do now? "kafsck PATH..." does the same.

A PATH is a log dir, a partition in one, or any directory above log dirs. Give the
log dirs of all brokers that you can reach: a damaged replica may heal from the
others, or spread its damage to them. Single files are checked as by sanity-check.

By default, kafsck reads what the broker's next start reads, all small files, and
the ends of all logs. It prints how much that is. --full reads everything.

Examples:
  kafsck status /var/lib/kafka/data
  kafsck /var/lib/kafka/data
  kafsck status --full --all /var/lib/kafka/data
  kafsck status --format json /var/lib/kafka/data | jq -r 'select(.command) | .command'
` + exitStatusHelp,
		Args: func(cmd *cobra.Command, args []string) error {
			if flags.config != "" {
				return nil
			}
			return somePaths(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return runStatus(cmd.Context(), global, &flags, args) },
	}
	f := command.Flags()
	f.BoolVar(&flags.all, "all", false, "list all problems")
	f.BoolVar(&flags.full, "full", false, "read everything, not only what the next start reads")
	f.StringVar(&flags.config, "config", "", "read the log dirs from `FILE`, the broker's server.properties")
	flags.metadata.addFlag(f)
	flags.addPartitionFlags(f)
	flags.addRateFlag(f)
	return command
}

func runStatus(ctx context.Context, global *globalOptions, flags *statusFlags, paths []string) error {
	format, err := global.textTableJSON()
	if err != nil {
		return err
	}
	if flags.config != "" {
		config, err := statefile.ReadFile(flags.config, statefile.ReadServerProperties)
		if err != nil {
			return err
		}
		for _, dir := range config.Dirs() {
			if !filepath.IsAbs(dir) {
				return fmt.Errorf("%s: the log dir %s begins at the broker's working directory, which isn't known here: give it as a PATH", flags.config, quoted(dir))
			}
			paths = append(paths, dir)
		}
		paths, flags.broker = logdir.Distinct(paths), &config
	}
	if !slices.ContainsFunc(paths, isDir) {
		// A broker starts with directories. Of a single file, only its damage is known.
		return checkFiles(ctx, global, paths)
	}
	bar, err := global.startProgress(func() int64 { return 0 }) // how much a broker reads is only known later
	if err != nil {
		return err
	}
	defer bar.finish()
	s, err := readStatus(ctx, global, flags, paths)
	if err != nil {
		return err
	}
	bar.finish()
	for _, err := range s.report.Unread {
		complain(global.streams.Err, err)
	}
	s.emitter, s.all = newEmitter(global, format), flags.all
	return s.show()
}

// show prints the report, and returns the exit code as an error.
func (s *statusView) show() error {
	defer s.flush()
	s.code = statusExit(s.report)
	if s.format == formatJSON {
		s.json()
	} else {
		s.text()
	}
	return s.end()
}

// readStatus reads the files that the next start reads, or everything.
func readStatus(ctx context.Context, global *globalOptions, flags *statusFlags, paths []string) (*statusView, error) {
	targets, clusters, err := openTargets(ctx, paths, &flags.metadata)
	if err != nil {
		return nil, err
	}
	o := status.Options{Clusters: clusters, Found: flags.found, Config: flags.broker, DirOptions: startup.DirOptions{
		Workers: global.workers, Options: startup.Options{Version: kafkaversion.Latest, Interval: defaultIndexInterval, MaxIndexSize: defaultMaxIndexSize},
	}}
	if o.Filter, err = flags.filter(paths); err != nil {
		return nil, err
	}
	var read atomic.Int64
	reading, err := flags.reading(ctx)
	if err != nil {
		return nil, err
	}
	o.Reading = func(r io.ReaderAt) io.ReaderAt { return &meteredReader{reading(r), &read} }
	o.Open = func(path string) (io.ReaderAt, io.Closer, int64, error) {
		f, size, err := logdir.OpenFile(path)
		if err != nil {
			return nil, nil, 0, err
		}
		return o.Reading(f), f, size, nil
	}
	report, err := status.Read(ctx, targets, o, flags.full)
	if err != nil {
		return nil, err
	}
	s := &statusView{report: report, paths: paths, read: min(read.Load(), report.LogBytes)}
	if flags.full && len(report.Unread) == 0 {
		s.full, s.read = true, report.LogBytes
	}
	return s, nil
}

// openTargets opens log dirs and partitions, and the metadata logs next to them.
func openTargets(ctx context.Context, paths []string, m *metadataFlag) ([]*logdir.Target, evidence.Clusters, error) {
	var targets []*logdir.Target
	var dirs []string
	for _, path := range paths {
		t, err := logdir.Open(path)
		if err != nil {
			return nil, nil, err
		}
		targets = append(targets, t)
		if t.Partition != nil {
			path = logdir.Parent(path)
		}
		dirs = append(dirs, path)
	}
	clusters, err := m.load(ctx)
	if err == nil && clusters == nil {
		// Damage of a metadata log is reported when it is checked as a partition.
		clusters, _ = evidence.Load(ctx, dirs)
	}
	return targets, clusters, err
}

// statusExit returns 3 for errors, and 1 if something could not be read.
func statusExit(r *status.Report) int {
	code := exitOK
	if len(r.Unread) > 0 {
		code = exitFailed
	}
	for _, p := range r.Problems {
		if p.Severity == finding.Error {
			code = worseExit(code, exitDamage)
		}
	}
	return code
}

// meteredReader counts the bytes read.
type meteredReader struct {
	r io.ReaderAt
	n *atomic.Int64
}

func (m *meteredReader) ReadAt(b []byte, position int64) (int, error) {
	n, err := m.r.ReadAt(b, position)
	m.n.Add(int64(n))
	return n, err
}

// NextData skips holes, which aren't read.
func (m *meteredReader) NextData(position int64) (int64, error) {
	return readonly.NextData(m.r, position)
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
