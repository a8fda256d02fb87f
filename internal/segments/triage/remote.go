package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// downloadAgain returns the step for a fault in a folder of remote segments. kafsck changes nothing there, because the
// folder is only a download, or else a store that brokers are using.
func downloadAgain(f *fault) advice.Step {
	step := advice.Do("download the files of that segment again, and repeat the check")
	step.More = []advice.Step{advice.Do("if remote storage has the same fault, save the intact records",
		advice.Kafsck("salvage").Paths(f.partition.Path).With(advice.Literal("--out-dir"), advice.Out))}
	return because("the download may be incomplete", step)
}

// rebuildInRemoteFolders returns one step for all remote folders that have a faulty index.
func rebuildInRemoteFolders(f *fault) advice.Step {
	isLocal := func(path string) bool {
		p, _ := partitionAndLogDir(f.store, path)
		return p == nil || p.Remote == nil
	}
	return RebuildRemoteIndexes(f.store, slices.DeleteFunc(partitionsOf(f.peers, f.Finding), isLocal)...)
}

// RebuildRemoteIndexes returns the step that writes new indexes for folders of remote segments.
func RebuildRemoteIndexes(s *store.Store, folders ...string) advice.Step {
	return advice.Do("write new indexes, which you can then upload",
		WithinSelection(s, advice.Kafsck("rebuild-index", "--only-damaged", "--out-dir").With(advice.Out), folders...))
}

// UploadIndexes returns the step after new indexes for remote segments were written.
func UploadIndexes() advice.Step {
	step := advice.Do("replace the damaged indexes in remote storage by the new files")
	step.Why = "remote storage still has the old indexes"
	step.More = []advice.Step{advice.Do("then stop each broker in turn, and delete the files in its remote-log-index-cache")}
	return step
}
