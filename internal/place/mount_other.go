//go:build !linux

package place

func isMountRoot(string) (mounted, known bool) { return false, false }
