package cmd

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/repair/deletedlogs"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/repairview"
)

// This file has repair --rescue, which shares only --apply and --keep-in with a repair.

// checkRescue validates the command line of a rescue.
func (o *repairFlags) checkRescue(r *request) (err error) {
	allowed := []string{"rescue", "pid", "apply", "keep-in", "dry-run", "config"}
	r.command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && !slices.Contains(allowed, flag.Name) {
			err = fmt.Errorf("--rescue saves all deleted logs of a running broker and does nothing else, so it doesn't take --%s", flag.Name)
		}
	})
	switch {
	case err != nil:
		return err
	case o.apply && o.keepIn == "":
		return errors.New("--apply needs --keep-in DIR, a directory for the logs that can't be put back")
	case !o.apply && o.keepIn != "":
		return errors.New("--keep-in needs --apply")
	}
	var defaultRules pathRules
	if err := defaultRules.checkCount(r); err != nil {
		return err
	}
	// A log dir may be empty or gone, and listing a large one would take time. So the store opens no PATH, but only the
	// log dirs that --config lists.
	if len(r.paths) > 0 {
		o.rescuedDirs = r.paths
		r.paths = nil
		r.Config = ""
	}
	r.NeverWaits = true // it is urgent, and needs a broker on this machine
	r.ConfigDirs = true // without it, an empty or missing log dir would be an error
	return nil
}

func (o *repairFlags) runRescue(ctx context.Context, s *store.Store, p *ui.Printer) error {
	p.StopProgress()
	options := deletedlogs.Options{LogDirs: o.rescuedDirs, PID: int(o.pid)}
	if o.rescuedDirs == nil {
		options.LogDirs = s.Properties().Dirs()
	} else {
		p.Paths = o.rescuedDirs
		p.Container = place.FindContainer(s.FS(), o.rescuedDirs)
		if o.apply {
			p.WarnIfDiscarded("keep-in", o.keepIn)
		}
	}
	view := repairview.Rescue{Printer: p}
	if !o.apply {
		plan, err := deletedlogs.Plan(ctx, options)
		if err == nil {
			view.Plan(plan)
		}
		return err
	}
	// A broken connection must not end the only process that has the logs open.
	signal.Ignore(syscall.SIGHUP)
	result, err := deletedlogs.Apply(ctx, options, o.keepIn, view)
	switch {
	case err == nil:
		view.Done(result)
	case ctx.Err() != nil:
		view.Interrupted()
	}
	return err
}
