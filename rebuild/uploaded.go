package rebuild

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
)

// noteUploadedCopy says whether remote storage may have a copy of a damaged index, which a local rebuild doesn't fix.
func (run *partitionRun) noteUploadedCopy(plan *Plan) {
	if !slices.ContainsFunc(plan.Files, func(x Index) bool { return x.Damaged }) {
		return
	}
	const checkRemoteCopy = "Copy the partition's objects from remote storage into a folder, and run sanity-check on it"
	node := run.store.Evidence(run.partition).NodeID()
	var note string
	switch upload, segment := run.store.Bounds(run.partition).UploadOf(plan.BaseOffset, node); upload {
	case tier.NotTiered:
		return
	case tier.NotYetUploaded:
		note = "the topic is tiered, but this segment hasn't been uploaded yet, so only the local index needs a rebuild"
	case tier.UploadedByOther:
		note = "another broker has uploaded these offsets with its own indexes, so only the local index needs a rebuild"
	case tier.UploadUnverified:
		note = "the topic is tiered, so this segment may have been uploaded with the damaged index. " + checkRemoteCopy
	case tier.UploadedFromHere:
		note = fmt.Sprintf("this segment has been uploaded with the id %s, perhaps with the damaged index. %s", segment.ID, checkRemoteCopy)
	}
	plan.Notes = append(plan.Notes, note)
}
