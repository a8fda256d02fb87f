package cmd

import (
	"context"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/ui"
)

// Set by the linker in release builds. If they are empty, the values recorded by
// the Go toolchain are shown.
var (
	buildVersion string
	buildCommit  string
	buildDate    string
)

func newVersionCommand(global *globalOptions) *cobra.Command {
	built := command{
		use:   "version [flags]",
		short: "Print the version, commit and build date",
		long: `Print the version of kafsck, the commit that it was built from and the date of
that commit.`,
		examples: `
  kafsck version
  kafsck version --format json`,
		paths: pathRules{none: true},
		run: func(_ context.Context, _ *store.Store, p *ui.Printer) error {
			p.Build(versionInfo())
			return nil
		},
	}.build(global)
	built.Args = cobra.NoArgs
	return built
}

// versionInfo prefers what the linker set over what the toolchain recorded.
func versionInfo() (version, commit, date string) {
	version, commit, date = "devel", "unknown", "unknown"
	if info, ok := debug.ReadBuildInfo(); ok {
		if info.Main.Version != "" && info.Main.Version != "(devel)" {
			version = info.Main.Version
		}
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				commit = s.Value
			case "vcs.time":
				date = s.Value
			}
		}
	}
	if buildVersion != "" {
		version = buildVersion
	}
	if buildCommit != "" {
		commit = buildCommit
	}
	if buildDate != "" {
		date = buildDate
	}
	return version, commit, date
}
