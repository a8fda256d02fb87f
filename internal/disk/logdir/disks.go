package logdir

import "slices"

// Volume is a file system that holds a log dir, or partitions of it that are links or mount points.
type Volume struct {
	Space
	// Path is the log dir, or else the first of the partitions.
	Path       string
	Partitions []PartitionRef
}

// Volumes returns the file system of the log dir, and then the others that hold its partitions.
// It returns nil if the log dir can't be measured.
func (d *Dir) Volumes() []Volume {
	own, err := d.FS().Space(d.Path)
	if err != nil {
		return nil
	}
	volumes := []Volume{{Space: own, Path: d.Path}}
	for _, ref := range d.Partitions {
		space, err := d.FS().Space(ref.Path)
		if err != nil {
			space = own // the check of that partition reports the error
		}
		i := slices.IndexFunc(volumes, func(v Volume) bool { return v.ID == space.ID })
		if i < 0 {
			i = len(volumes)
			volumes = append(volumes, Volume{Space: space, Path: ref.Path})
		}
		volumes[i].Partitions = append(volumes[i].Partitions, ref)
	}
	return volumes
}
