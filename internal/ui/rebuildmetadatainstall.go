package ui

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/salvage/metadata"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// This file tells the operator how to install the result of kafsck rebuild-metadata. That result is the directory
// __cluster_metadata-0 (metadata.Directory). If no copy of the log has survived and Kafka is older than 4.0, it is a
// bootstrap.checkpoint instead, from which the controllers start a new log.

// metadataNext prints the steps of the installation, and the commands for the log dirs that kafsck has seen.
func (p *Printer) metadataNext(plan *metadata.NewMetadata) {
	p.Line("\nwritten: %s\n", text.Quote(plan.Written()))
	if plan.Need() == metadata.Needed {
		p.Fit("The new metadata isn't installed yet. To install it:")
	} else {
		p.Fit("The new metadata isn't installed yet. Only install it if a majority of the controllers is lost:")
	}
	commands := plan.Steps()
	for i, step := range installationSteps(plan, len(commands) > 0) {
		p.Line("  %d. %s", i+1, strings.ReplaceAll(step, "\n", "\n     "))
	}
	p.Line("")
	if len(commands) == 0 {
		p.Next(advice.Do("carry out these steps, in this order"))
	} else {
		p.Fit("The commands for step 2 delete nothing: whatever they replace moves to %s.", inQuotes(plan.OutDir))
		if plan.Name() == metadata.Directory { // a bootstrap.checkpoint is copied directly
			p.Fit(whyDeleteSuffix)
		}
		p.Line("next: while all nodes are stopped, run these commands:")
		for _, command := range commands {
			p.Lines(p.chainedCommands("  ", command)...)
		}
	}
	// Metadata that is written from scratch has at most the feature levels of Kafka 3.9.
	if raise := plan.WhenRunning(); !raise.IsZero() {
		p.Line("\nWhen all nodes are running, enable the features of their Kafka release (change the number if they run another):\n  %s", raise.Line())
		p.Lines(p.placeholderLines("", raise)...)
		p.Line("If you used controller.quorum.bootstrap.servers before, you can then switch back to it.")
	}
}

// installationSteps returns what the operator has to do, in order. A step may have several lines. hasCommands means
// that kafsck prints the commands for the log dirs that it has seen.
func installationSteps(plan *metadata.NewMetadata, hasCommands bool) []string {
	steps := []string{"Stop all nodes."}
	byHand := "On every node"
	if hasCommands {
		steps = append(steps, "Run the commands below, which prepare the log dirs that you gave.")
		byHand = "On any other node"
	}
	controllers := ""
	if nodes := plan.Controllers(); len(nodes) > 0 {
		controllers = " (" + text.Plural(len(nodes), "node") + " " + commaList(nodes) + ")"
	}
	steps = append(steps,
		byHand+", move the old "+metadata.Directory+" out of its log dirs.\n"+
			"Every controller"+controllers+" needs a copy of the new "+plan.Name()+" in its metadata.log.dir,\n"+
			"which by default is the first directory in log.dirs. The brokers fetch theirs at startup.",
		"If a controller has a new disk, create a meta.properties in its metadata.log.dir:\n"+
			"  version=1\n  cluster.id="+text.Quote(plan.ClusterID)+"\n  node.id=<the controller's node.id>"+voterDirs(plan))
	if fromScratch := plan.Base == nil; fromScratch {
		steps = append(steps, "Set controller.quorum.voters in the configuration of every node.\n"+
			"controller.quorum.bootstrap.servers isn't enough, because the new metadata lists no controllers.")
	}
	return append(steps, "Start the nodes.")
}

// voterDirs returns the directory.id line that a dynamic quorum expects in the meta.properties of each member.
func voterDirs(p *metadata.NewMetadata) string {
	if p.Base == nil {
		return ""
	}
	var ids []string
	for _, v := range p.Base.Voters {
		if v.DirectoryID != (cluster.UUID{}) {
			ids = append(ids, fmt.Sprintf("\n  directory.id=%s  (only on node %d)", v.DirectoryID, v.ID))
		}
	}
	return strings.Join(ids, "")
}
