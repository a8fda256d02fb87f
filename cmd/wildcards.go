package cmd

import (
	"path/filepath"
	"runtime"
	"strings"
)

// withWildcards expands the wildcards of PATHs on Windows, whose shells leave that to the program.
func withWildcards(paths []string) []string {
	if runtime.GOOS != "windows" {
		return paths
	}
	return expandWildcards(paths)
}

// expandWildcards replaces each path that has * or ? by the paths that match it. One without a
// match stays, so that the error names it. As in cmd.exe, a bracket is an ordinary character.
func expandWildcards(paths []string) []string {
	var expanded []string
	for _, path := range paths {
		var matches []string
		if strings.ContainsAny(path, "*?") {
			matches, _ = filepath.Glob(strings.ReplaceAll(path, "[", "[[]")) // a bad pattern matches nothing
		}
		if matches == nil {
			matches = []string{path}
		}
		expanded = append(expanded, matches...)
	}
	return expanded
}
