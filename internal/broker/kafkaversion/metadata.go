package kafkaversion

// metadataLevels are the highest metadata.version of each release (MetadataVersion).
var metadataLevels = []struct {
	release Version
	level   int16
}{
	{Version{3, 3}, 7}, {Version{3, 4}, 8}, {Version{3, 5}, 11}, {Version{3, 6}, 14}, {Version{3, 7}, 19}, {Version{3, 8}, 20},
	{Version{3, 9}, 21}, {Version{4}, 25}, {Version{4, 1}, 27}, {Version{4, 2}, 29}, {Version{4, 3}, 30}, {Version{4, 4}, 33},
}

// LastWithZooKeeper is the newest release that can use ZooKeeper.
var LastWithZooKeeper = Version{3, 9}

// MetadataLevel returns the highest metadata.version that v is known to support, 0 if
// it has no such feature.
func (v Version) MetadataLevel() (level int16) {
	for _, l := range metadataLevels {
		if !v.Before(l.release[:]...) {
			level = l.level
		}
	}
	return level
}

// ReadersOf returns the releases that start on a level of metadata.version.
func ReadersOf(level int16) Range {
	if level < metadataLevels[0].level {
		return Until(4)
	}
	for _, l := range metadataLevels {
		if level <= l.level {
			return Range{From: l.release}
		}
	}
	return Since(Latest[0], Latest[1]+1)
}
