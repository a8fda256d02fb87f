//go:build long

package compat

import (
	"testing"
)

func TestStoredFilesOfTheOtherReleases(t *testing.T) {
	openStoredFiles(t, releases[1:len(releases)-1]...)
}
