//go:build !linux

package logdir

// VersionOf returns the version that a file has now, even if the client of a share has cached an older one.
func VersionOf(path string) FileVersion { return versionByOpening(path) }
