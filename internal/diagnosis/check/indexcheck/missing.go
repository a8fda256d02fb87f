package indexcheck

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
)

// Missing returns the finding about a missing .index or .timeindex, without a message. It is for the commands that notice
// this without a check of the segment. use must be Rebuilt if startup recovers the segment, as it does without an .index.
// neverExpires is as in Loaded.
func Missing(kind indexfile.Kind, file string, use Use, neverExpires bool) finding.Finding {
	if kind == indexfile.Offset {
		f := finding.At(finding.IndexMissing, file)
		f.Detail.Harms = []finding.Harm{finding.RecoveryAtStartup}
		return f
	}
	f := finding.At(finding.TimeIndexMissing, file)
	if use == Rebuilt {
		f.SetEffects(finding.Effect{Harm: finding.RecoveryAtStartup, Text: "the next startup recovers the segment and rebuilds this index"})
	} else {
		f.SetEffects(EffectsOfMissingTimes(neverExpires)...)
	}
	return f
}

// EffectsOfMissingTimes returns the harm of a .timeindex that a broker replaces by an empty one.
func EffectsOfMissingTimes(neverExpires bool) []finding.Effect {
	if neverExpires {
		return finding.WithoutRetention(finding.Undated)
	}
	return finding.Undated
}
