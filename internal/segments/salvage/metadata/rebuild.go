package metadata

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file drives rebuild-metadata, which plans new KRaft metadata for a cluster (NewMetadata) from its log dirs, and
// works out the commands that install the result.

// Rebuild plans the metadata of the cluster whose log dirs are open in s, and writes it into outDir. If outDir is "",
// this is a dry run, and Again in the result is the command to suggest for the real one.
func Rebuild(ctx context.Context, s *store.Store, outDir string) (*NewMetadata, error) {
	var dirs []*LogDir
	var sources []string
	for _, target := range s.Targets() {
		d, err := readTarget(ctx, s, target)
		if err != nil {
			return nil, err
		}
		dirs = append(dirs, d)
		sources = append(sources, s.FS().UnpackedPath(d.Path))
	}
	p, err := New(dirs, Options{Version: cmp.Or(s.Version(), kafkaversion.Latest)})
	if err != nil {
		return nil, err
	}
	if outDir == "" {
		p.Again = advice.RebuildMetadata(s.GivenPaths(), s.BrokerFlags()...)
		return p, nil
	}
	if err := s.MayWrite(); err != nil {
		return nil, err
	}
	// If outDir is the root of a new file system, the result goes into its subdirectory "metadata".
	p.OutDir = place.OnNewDisk(outDir, "metadata")
	// The output directory must be separate from the sources, and a new one gets no wider permissions than they have.
	out, err := place.Open(p.OutDir, place.Options{Sources: sources})
	if err != nil {
		return nil, err
	}
	defer out.Close()
	return p, out.Write(sources, func(set *place.Set) error {
		return p.Write(ctx, set)
	})
}

// Written returns the path of the result.
func (p *NewMetadata) Written() string { return filepath.Join(p.OutDir, p.Name()) }

// Controllers returns the ids of the nodes in the quorum, as far as they are known.
func (p *NewMetadata) Controllers() (nodes []int32) {
	for _, d := range p.Dirs {
		nodes = append(nodes, d.broker.Voters...)
		if d.broker.Role == evidence.RoleController {
			nodes = append(nodes, d.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Need says whether the controllers need new metadata, as far as the given log dirs show. It doesn't prevent writing,
// but with any answer other than Needed, the output warns that installing the result may be unnecessary.
type Need int

// The answers.
const (
	Needed               Need = iota
	NotNeeded                 // a majority of the controllers has an intact, complete copy
	NoControllerGiven         // the log dirs belong to brokers only
	ControllersMayRemain      // the log dirs of some controllers weren't given, or the controllers are unknown
)

// Need reports whether the controllers need new metadata.
func (p *NewMetadata) Need() Need {
	controllers := p.Controllers()
	intact := map[int32]bool{} // the controllers whose copy is intact, and as new as p.BaseCopy
	controllerGiven := false
	for _, d := range p.Dirs {
		if !slices.Contains(controllers, d.Node) {
			continue
		}
		controllerGiven = true
		if p.extends(d.Copy) && !p.BaseCopy.endsAfter(d.Copy) {
			intact[d.Node] = true
		}
	}
	majorityIntact := 2*len(intact) > len(controllers)
	// Missing lists the kinds of settings that are lost. It is only empty if p.BaseCopy exists and has every topic, so
	// that the rebuild has no topic to add.
	addsNothing := len(p.Missing())+len(p.Renames) == 0
	switch {
	case len(controllers) > 0 && !controllerGiven:
		return NoControllerGiven
	case majorityIntact && addsNothing:
		return NotNeeded
	case len(controllers) == 0 || slices.ContainsFunc(controllers, p.notGiven):
		return ControllersMayRemain
	}
	return Needed
}

// notGiven reports whether no log dir of a node was given.
func (p *NewMetadata) notGiven(node int32) bool {
	return !slices.ContainsFunc(p.Dirs, func(d *LogDir) bool { return d.Node == node })
}

// Steps returns the commands that put the metadata into the given log dirs while all nodes are stopped. What they
// replace is kept in OutDir. A log dir only gets commands if it is changeable: its node is known, and it is on this
// machine and not in an archive.
//
// Only controllers get the new log. A broker fetches it, so its own copy is moved away. But if no
// controller's log dir was given, the copies that the new log continues stay in place, because the
// next run would otherwise find none and lose the configs.
func (p *NewMetadata) Steps() (steps []advice.Step) {
	// Stray directories get their names back. A directory of another topic that has the name is moved out first.
	for _, r := range p.Renames {
		if !slices.ContainsFunc(p.Dirs, func(d *LogDir) bool { return d.changeable && filepath.Clean(d.Path) == filepath.Dir(r.From) }) {
			continue
		}
		for _, c := range p.Conflicts {
			if slices.Contains(c.Paths, r.To) {
				uniqueNumber := len(steps)
				keep := filepath.Join(p.OutDir, fmt.Sprintf("%s.%s.%d", filepath.Base(r.To), c.ID, uniqueNumber))
				steps = append(steps, advice.SetAside(r.To, keep))
			}
		}
		steps = append(steps, advice.RenameDir(r.From, r.To))
	}
	controllers := p.Controllers()
	ofController := func(d *LogDir) bool { return d.changeable && slices.Contains(controllers, d.Node) }
	noController := !slices.ContainsFunc(p.Dirs, ofController)
	for _, d := range p.Dirs {
		if !d.changeable { // a summary of a remote broker, a bare metadata log, or a log dir in an archive
			continue
		}
		metadataDir := p.metadataLogDir(d)
		keep := filepath.Join(p.OutDir, fmt.Sprintf("replaced-%d", d.Node))
		// A node may have several log dirs, so the directory id keeps the names of their backups apart.
		if metadataDir != d {
			keep += "-" + d.ID.String()
		}
		getsNewLog := p.installsInto(d)
		switch to := filepath.Join(d.Path, p.Name()); {
		case getsNewLog && p.Name() == Directory && d.Log != "": // a controller that still has an old log
			steps = append(steps, advice.ReplaceDir(to, p.Written(), keep))
		case getsNewLog && p.Name() == Directory:
			steps = append(steps, advice.ReplaceDir(to, p.Written(), ""))
		case noController && p.extends(d.Copy):
			// The broker keeps its copy. But it would ignore a leader with an earlier epoch than its
			// quorum-state has, so that file may have to go.
			if q := d.Copy.partition.Quorum(); q.Damaged() || q.Value.LeaderEpoch > p.BaseCopy.LastEpoch {
				steps = append(steps, advice.SetAside(q.Path, keep))
			}
		default: // a broker, or a controller that gets a bootstrap.checkpoint instead of a log
			if d.Log != "" {
				steps = append(steps, advice.SetAside(d.Log, keep))
			}
			switch {
			case getsNewLog && d.bootstraps: // it has an old bootstrap.checkpoint
				steps = append(steps, advice.ReplaceFile(to, p.Written(), keep+"-bootstrap"))
			case getsNewLog:
				steps = append(steps, advice.ReplaceFile(to, p.Written(), ""))
			}
		}
	}
	return steps
}

// installsInto reports whether Steps puts the new metadata into d.
func (p *NewMetadata) installsInto(d *LogDir) bool {
	return d.changeable && slices.Contains(p.Controllers(), d.Node) && p.metadataLogDir(d) == d
}

// RemainingControllers returns the known controllers to which the operator must copy the new metadata, because Steps
// doesn't.
func (p *NewMetadata) RemainingControllers() []int32 {
	return slices.DeleteFunc(p.Controllers(), func(node int32) bool {
		return slices.ContainsFunc(p.Dirs, func(d *LogDir) bool { return d.Node == node && p.installsInto(d) })
	})
}

// extends reports whether c is intact, and the new log is a continuation of it. c may be nil.
func (p *NewMetadata) extends(c *Copy) bool {
	if c == nil || p.BaseCopy == nil {
		return false
	}
	usable := len(c.Damage) == 0 && len(c.Topics) > 0
	return usable && c.SameHistory(p.BaseCopy) && !c.endsAfter(p.BaseCopy)
}

// metadataLogDir returns the log dir in which the node of d keeps its metadata log. If the node's configuration
// is known, that decides, and the result is nil if it names a log dir that wasn't given. Otherwise it is the one
// that has a metadata log, or else the first one.
func (p *NewMetadata) metadataLogDir(d *LogDir) *LogDir {
	disks := slices.DeleteFunc(slices.Clone(p.Dirs), func(o *LogDir) bool { return !o.changeable || o.Node != d.Node })
	if d.broker.HasAllDirsFromConfig {
		if i := slices.IndexFunc(disks, func(o *LogDir) bool { return logdir.Same(o.Path, d.broker.Config.MetadataLogDir) }); i >= 0 {
			return disks[i]
		}
		return nil
	}
	i := slices.IndexFunc(disks, func(o *LogDir) bool { return o.Log != "" })
	return disks[max(i, 0)]
}

// WhenRunning returns the step that raises metadata.version and the other features to the level of the release, once
// the cluster is running. Metadata that is written from scratch has at most the level of Kafka 3.9, so only later
// releases need that. For the others, and for a log that keeps the levels of p.BaseCopy, it is the zero Step.
func (p *NewMetadata) WhenRunning() advice.Step {
	if p.BaseCopy != nil || p.options.Version.Before(4) {
		return advice.Step{}
	}
	return advice.Do("", advice.Tools{}.UpgradeFeatures(p.options.Version))
}
