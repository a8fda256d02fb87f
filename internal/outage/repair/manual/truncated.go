package manual

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// offerToSaveTruncated recommends moving away the segments that the broker has cut off a log. They can't simply be
// renamed, because the broker may have given their offsets to new records.
func offerToSaveTruncated(d *decision.Decision, r *survey.Replica) {
	var paths []string
	for _, log := range evidence.TruncatedLogs(r.Listing.AfterSwaps(), r.State.Topic) {
		paths = append(paths, log.Path)
	}
	const instruction = "move the files into a directory of their own, where kafsck dump and kafsck salvage can read them"
	d.Choices = []advice.Step{advice.Do("if you don't need these records, leave the files for startup to remove")}
	d.Recommend(advice.ToSave, advice.MoveFilesAway(paths...).WithInstruction(instruction))
	d.ShortAdvice = "save the .deleted files"
}
