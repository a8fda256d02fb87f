package cmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/replicas/scrub"
)

// scrubFlags are the flags of scrub as they were given.
type scrubFlags struct {
	state, every, bytes, duration string
	selection
}

func newScrubCommand(global *globalOptions) *cobra.Command {
	var flags scrubFlags
	command := &cobra.Command{
		Use:   "scrub [flags] --state DIR LOGDIR...",
		Short: "Verify a part of the logs, every day on every broker",
		Long: `Verify a part of a broker's logs, and stop. Each run begins with the segments that
were verified longest ago. Run it every day: it finds bits that flipped in old data
while there are still other copies. The broker can keep running.

Without --bytes and --for, a run verifies what is due since the last run. If a scrub
was killed, the next one continues from there. An error stays open until the
segment is intact or deleted; each run checks open errors first.

DIR must not be inside a log dir. It holds the state of the scrub, metrics for the
node exporter (kafsck.prom), and a digest (digest.kfd). Give the digests of all
brokers to "kafsck compare" to find replicas that differ.

Examples:
  kafsck scrub --state /tmp/kafsck /var/lib/kafka/data
  kafsck scrub --state /tmp/kafsck --for 30m --rate-limit 50MB/s /var/lib/kafka/data
` + exitStatusHelp,
		Args: somePaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runScrub(cmd.Context(), global, &flags, args)
		},
	}
	f := command.Flags()
	f.StringVar(&flags.state, "state", "", "keep the scrub's state in `DIR`, outside of the log dirs")
	f.StringVar(&flags.every, "every", "28d", "verify each segment again after `PERIOD`")
	f.StringVar(&flags.bytes, "bytes", "", "read at most `BYTES`, as in 200GB, but at least one segment")
	f.StringVar(&flags.duration, "for", "", "start no new segment after `PERIOD`, as in 30m")
	flags.addRateFlag(f)
	return command
}

func (s *scrubFlags) options() (o scrub.Options, err error) {
	if s.state == "" {
		return o, usageErrorf("scrub needs --state DIR, where it keeps its state")
	}
	o.State = s.state
	if o.Every, err = parsePeriodFlag("every", s.every); err != nil {
		return o, err
	}
	if o.Bytes, err = parseSizeFlag("bytes", s.bytes); err != nil {
		return o, err
	}
	if o.For, err = parsePeriodFlag("for", s.duration); err != nil {
		return o, err
	}
	return o, nil
}

func runScrub(ctx context.Context, global *globalOptions, flags *scrubFlags, args []string) error {
	format, err := global.textTableJSON()
	if err != nil {
		return err
	}
	options, err := flags.options()
	if err != nil {
		return err
	}
	bar, err := global.startProgress(func() int64 { return options.Bytes })
	if err != nil {
		return err
	}
	defer bar.finish()
	if options.Reading, err = flags.reading(ctx); err != nil {
		return err
	}
	e := newEmitter(global, format)
	defer e.flush()
	options.Failed = e.failed
	options.Finding = func(f *finding.Finding) error {
		e.finding(*f)
		return e.err
	}
	options.Verified = func(v *scrub.Verified) error {
		if format == formatJSON {
			e.object(v)
			e.flush() // the result is stored: readers may rely on it
		}
		return e.err
	}
	summary, err := scrub.Run(ctx, args, options)
	if err != nil && (summary == nil || ctx.Err() == nil) {
		return errors.Join(ctx.Err(), err)
	}
	bar.finish()
	if summary.OpenErrors > 0 {
		e.code = worseExit(e.code, exitDamage)
	}
	if ctx.Err() != nil {
		e.code = exitInterrupted
	}
	summary.Exit = e.code
	showScrub(e, summary, flags.state)
	return e.end()
}

func showScrub(e *emitter, s *scrub.Summary, state string) {
	switch e.format {
	case formatJSON:
		e.object(s)
	case formatTable:
		e.table([]string{"segments", "bytes", "openErrors", "bytesTotal", "bytesNever"}, [][]string{{
			fmt.Sprint(s.Segments), fmt.Sprint(s.Bytes), fmt.Sprint(s.OpenErrors), fmt.Sprint(s.BytesTotal), fmt.Sprint(s.BytesNever),
		}})
	default:
		e.line("verified %s, %s; %s of %s were never verified", counted(s.Segments, "segment"), sizeText(s.Bytes), sizeText(s.BytesNever), sizeText(s.BytesTotal))
		if s.OpenErrors > 0 {
			e.line("%s open: another replica may be intact; compare the digests of all brokers: kafsck compare %s OTHER.kfd", counted(s.OpenErrors, "error"), shell.Path(state+"/digest.kfd"))
		}
	}
}
