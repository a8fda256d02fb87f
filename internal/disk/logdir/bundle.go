package logdir

import "slices"

// The support bundle of kafsck report has copies of indexes and checkpoints, but no logs. A search must not lead into it,
// because those copies would look like a log dir that has lost all its records.

// The files by which the top directory of a bundle is recognised. Other programs write a manifest.json too.
const (
	BundleManifest = "manifest.json"
	BundleFindings = "findings.ndjson"
)

// IsBundle reports whether a directory with these files is a support bundle, whatever its name and wherever it is.
func IsBundle(files []string) bool {
	return slices.Contains(files, BundleManifest) && slices.Contains(files, BundleFindings)
}

func (l *listing) isBundle() bool {
	names := make([]string, len(l.files))
	for i := range l.files {
		names[i] = l.files[i].Name
	}
	return IsBundle(names)
}
