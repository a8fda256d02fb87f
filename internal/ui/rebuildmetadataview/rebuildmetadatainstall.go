package rebuildmetadataview

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
	"github.com/kafsck/kafsck/internal/ui"
)

// metadataNext prints the steps of the installation, and the commands for the log dirs that kafsck has seen.
func metadataNext(p *ui.Printer, plan *metadata.NewMetadata) {
	p.Line("\nwritten: %s\n", text.Quote(plan.Written()))
	p.Next(plan.Next(p.Paths))
	p.Procedure(plan.Installation())
	if len(plan.Missing()) > 0 {
		p.Line("")
		p.Fit("Once the cluster is up, set everything again that is listed as lost above.")
	}
	// Metadata that is written from scratch has at most the feature levels of Kafka 3.9.
	if raise := plan.WhenRunning(); !raise.IsZero() {
		p.Line("\nWhen all nodes are running, enable the features of their Kafka release (change the number if they run another):\n  %s", raise.Line())
		p.Lines(p.PlaceholderLines("", raise)...)
		p.Line("If you used controller.quorum.bootstrap.servers before, you can then switch back to it.")
	}
}
