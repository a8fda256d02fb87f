package metadata

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file tells the operator how to install the result of kafsck rebuild-metadata. That result is the directory
// __cluster_metadata-0 (Directory). If no copy of the log has survived and Kafka is older than 4.0, it is a
// bootstrap.checkpoint instead, from which the controllers start a new log.

// Next returns what to do after the run. paths are those that the user gave. If the metadata was written and may be needed, the
// step introduces the Installation.
func (p *NewMetadata) Next(paths []string) advice.Step {
	switch need := p.Need(); {
	case need == NotNeeded:
		return CheckBeforeStartup(paths)
	case p.OutDir == "" && need == Needed:
		return p.Again.WithInstruction("write the new metadata")
	case p.OutDir == "":
		return p.Again.WithInstruction("if a majority of the controllers is lost, write the new metadata")
	}
	install := advice.Do("to install it, carry out these steps in order")
	install.Why = "the new metadata isn't installed yet"
	if p.Need() != Needed { // a majority of the controllers may have an intact copy
		install.Why += ". Only install it if a majority of the controllers is lost"
	}
	return install
}

// CheckBeforeStartup returns the last step, because the metadata says nothing about the state of the other logs.
func CheckBeforeStartup(paths []string) advice.Step {
	return advice.Do("a single node may still need a repair, so check the nodes before you start them", advice.Kafsck("status").Paths(paths...))
}

// Installation returns what the operator has to do, in order.
func (p *NewMetadata) Installation() []advice.ProcedureStep {
	steps := []advice.ProcedureStep{{Text: "Stop all nodes."}}
	nodes := "every node"
	if commands := p.Steps(); len(commands) > 0 {
		prepare := "Replace the metadata in the log dirs that you gave. These commands delete nothing: they move the old files to the --out-dir."
		if p.Name() == Directory { // and not a bootstrap.checkpoint
			prepare += " " + advice.WhyDeleteSuffix
		}
		steps = append(steps, advice.ProcedureStep{Text: prepare + " " + advice.IfInstallationFails, Commands: commands})
		nodes = "any other node"
	}
	properties := []string{"version=1", "cluster.id=" + p.ClusterID, "node.id=<the controller's node.id>"}
	steps = append(steps,
		advice.ProcedureStep{Text: "On " + nodes + ", move the old " + Directory + " out of its log dirs."},
		advice.ProcedureStep{Text: p.copyToControllers() + ". It belongs in metadata.log.dir, " +
			"which by default is the first directory in log.dirs. The brokers fetch their copies at startup."},
		advice.ProcedureStep{
			Text:      "If a controller has a new disk, create a meta.properties in its metadata.log.dir:",
			FileLines: append(properties, p.voterDirs()...),
		})
	if fromScratch := p.BaseCopy == nil; fromScratch { // no surviving copy of the metadata log was used
		steps = append(steps, advice.ProcedureStep{Text: "Set controller.quorum.voters in the configuration of every node. " +
			"controller.quorum.bootstrap.servers isn't enough, because the new metadata lists no controllers."})
	}
	if p.LeavesReplicasOutOfSync() {
		steps = append(steps, advice.ProcedureStep{Text: "Keep unclean.leader.election.enable off until all brokers are running. " +
			"Otherwise Kafka may elect a shorter replica, and the others would truncate their logs."})
	}
	return append(steps, advice.StartWhenSafe("nodes"))
}

// copyToControllers says which controllers still need the new metadata after the printed commands. The files may not
// name every controller.
func (p *NewMetadata) copyToControllers() string {
	known := p.Controllers()
	remaining := p.RemainingControllers()
	nodes := func(ids []int32) string { return text.Plural(len(ids), "node") + " " + text.CommaList(ids) }
	switch {
	case len(known) == 0:
		return "Copy " + p.Written() + " to every controller"
	case len(remaining) == 0:
		return "If the cluster has a controller other than " + nodes(known) + ", copy " + p.Written() + " to it"
	case len(remaining) < len(known):
		return "Copy " + p.Written() + " to every remaining controller (" + nodes(remaining) + ")"
	}
	return "Copy " + p.Written() + " to every controller (" + nodes(remaining) + ")"
}

// voterDirs returns the directory.id line that a dynamic quorum expects in the meta.properties of each member.
// The ids come from the surviving copy of the metadata log, so there are no lines without one.
func (p *NewMetadata) voterDirs() (lines []string) {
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
