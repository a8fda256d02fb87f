package rebuildindexview

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/rebuild"
)

// This file says what became of the flags that the rest of the output doesn't show.

// verifiedFiles sums up the indexes that were written with --verify.
func (v *rebuildView) verifiedFiles() string {
	files := &v.totals.Files
	indexes := text.Count(files.Verified, "new index")
	entries := text.Count(files.VerifiedEntries, "entry")
	switch {
	case files.Verified == 0:
		return "--verify had nothing to check, because no index was written"
	case files.ConfirmedEntries < files.VerifiedEntries:
		return fmt.Sprintf("verified %s against the log, which confirms %s of %s and contradicts none",
			indexes, text.Number(files.ConfirmedEntries), entries)
	}
	return fmt.Sprintf("verified %s with %s against the log", indexes, entries)
}

// printSettingsFromFlags is for a run over several partitions, of which only the damaged ones name their settings.
func (v *rebuildView) printSettingsFromFlags() {
	var given []string
	if v.settings.IntervalSource == store.FromFlag {
		given = append(given, fmt.Sprintf("index.interval.bytes %d", v.settings.Interval))
	}
	if v.settings.MaxIndexSizeSource == store.FromFlag {
		given = append(given, fmt.Sprintf("segment.index.bytes %d", v.settings.MaxIndexSize))
	}
	if len(given) > 0 && !v.totals.OnlySnapshots() {
		v.Fit("used %s for all partitions", text.List(given, "and"))
	}
}

func (v *rebuildView) printEffectOfFlags() {
	o := v.options
	isUsualModel := o.Rule == rebuild.Recover && o.Version == (kafkaversion.Version{})
	if !isUsualModel && v.totals.Files.All > 0 && !v.totals.OnlySnapshots() {
		v.Fit("the indexes were built as %s writes them", v.model())
	}
	if o.Prefix && !v.totals.Logs.CutShort && v.totals.Logs.FirstDamaged == "" {
		v.Fit("--damaged=prefix had no effect, because no log that was read is damaged")
	}
	if o.Verify {
		v.Fit("%s", v.verifiedFiles())
	}
}

// model names whose indexes the run imitates, according to --rule and --kafka-version.
func (v *rebuildView) model() string {
	model := "a broker's recovery"
	if v.options.Rule == rebuild.Append {
		model = "an appending leader"
	}
	if release := v.options.Version; release != (kafkaversion.Version{}) {
		model += " in Kafka " + release.Name()
	}
	return model
}
