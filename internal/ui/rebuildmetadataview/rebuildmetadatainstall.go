package rebuildmetadataview

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/salvage/metadata"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file tells the operator how to install the result of kafsck rebuild-metadata. That result is the directory
// __cluster_metadata-0 (metadata.Directory). If no copy of the log has survived and Kafka is older than 4.0, it is a
// bootstrap.checkpoint instead, from which the controllers start a new log.

// metadataNext prints the steps of the installation, and the commands for the log dirs that kafsck has seen.
func metadataNext(p *ui.Printer, plan *metadata.NewMetadata) {
	p.Line("\nwritten: %s\n", text.Quote(plan.Written()))
	install := advice.Do("to install it, carry out these steps in order")
	install.Why = "the new metadata isn't installed yet"
	if plan.Need() != metadata.Needed { // a majority of the controllers has, or may have, an intact copy
		install.Why += ". Only install it if a majority of the controllers is lost"
	}
	p.Next(install)
	p.Procedure(installationSteps(plan))
	// Metadata that is written from scratch has at most the feature levels of Kafka 3.9.
	if raise := plan.WhenRunning(); !raise.IsZero() {
		p.Line("\nWhen all nodes are running, enable the features of their Kafka release (change the number if they run another):\n  %s", raise.Line())
		p.Lines(p.PlaceholderLines("", raise)...)
		p.Line("If you used controller.quorum.bootstrap.servers before, you can then switch back to it.")
	}
}

// installationSteps returns what the operator has to do, in order.
func installationSteps(plan *metadata.NewMetadata) []ui.ProcedureStep {
	steps := []ui.ProcedureStep{{Text: "Stop all nodes."}}
	nodes := "every node"
	if commands := plan.Steps(); len(commands) > 0 {
		prepare := "Replace the metadata in the log dirs that you gave. These commands delete nothing: they move the old files to the --out-dir."
		if plan.Name() == metadata.Directory { // and not a bootstrap.checkpoint
			prepare += " " + ui.WhyDeleteSuffix
		}
		steps = append(steps, ui.ProcedureStep{Text: prepare + " " + ui.IfInstallationFails, Commands: commands})
		nodes = "any other node"
	}
	properties := []string{"version=1", "cluster.id=" + plan.ClusterID, "node.id=<the controller's node.id>"}
	steps = append(steps,
		ui.ProcedureStep{Text: "On " + nodes + ", move the old " + metadata.Directory + " out of its log dirs."},
		ui.ProcedureStep{Text: copyToControllers(plan) + ". It belongs in metadata.log.dir, " +
			"which by default is the first directory in log.dirs. The brokers fetch their copies at startup."},
		ui.ProcedureStep{
			Text:      "If a controller has a new disk, create a meta.properties in its metadata.log.dir:",
			FileLines: append(properties, voterDirs(plan)...),
		})
	if fromScratch := plan.BaseCopy == nil; fromScratch { // no surviving copy of the metadata log was used
		steps = append(steps, ui.ProcedureStep{Text: "Set controller.quorum.voters in the configuration of every node. " +
			"controller.quorum.bootstrap.servers isn't enough, because the new metadata lists no controllers."})
	}
	if plan.LeavesReplicasOutOfSync() {
		steps = append(steps, ui.ProcedureStep{Text: "Keep unclean.leader.election.enable off until all brokers are running. " +
			"Otherwise Kafka may elect a shorter replica, and the others would truncate their logs."})
	}
	steps = append(steps, ui.ProcedureStep{Text: "Start the nodes."})
	if len(plan.Missing()) > 0 {
		steps = append(steps, ui.ProcedureStep{Text: "Set everything again that is listed as lost above."})
	}
	return steps
}

// copyToControllers says which controllers still need the new metadata after the printed commands. The files may not
// name every controller.
func copyToControllers(plan *metadata.NewMetadata) string {
	known := plan.Controllers()
	remaining := plan.RemainingControllers()
	nodes := func(ids []int32) string { return text.Plural(len(ids), "node") + " " + ui.CommaList(ids) }
	switch {
	case len(known) == 0:
		return "Copy " + plan.Written() + " to every controller"
	case len(remaining) == 0:
		return "If the cluster has a controller other than " + nodes(known) + ", copy " + plan.Written() + " to it"
	case len(remaining) < len(known):
		return "Copy " + plan.Written() + " to every remaining controller (" + nodes(remaining) + ")"
	}
	return "Copy " + plan.Written() + " to every controller (" + nodes(remaining) + ")"
}

// voterDirs returns the directory.id line that a dynamic quorum expects in the meta.properties of each member.
// The ids come from the surviving copy of the metadata log, so there are no lines without one.
func voterDirs(p *metadata.NewMetadata) (lines []string) {
	if p.BaseCopy == nil {
		return nil
	}
	for _, v := range p.BaseCopy.Voters {
		if v.DirectoryID != (cluster.UUID{}) {
			lines = append(lines, fmt.Sprintf("directory.id=%s  (only on node %d)", v.DirectoryID, v.ID))
		}
	}
	return lines
}
