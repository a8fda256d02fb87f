//go:build long

package screens

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
)

// Each log dir is given alone, and also together with those beside it.
func TestEveryImageFitsOneScreen(t *testing.T) {
	archives, err := filepath.Glob(filepath.Join(fixture.Root(), "*", "*.tar.zst"))
	if err != nil || archives == nil {
		t.Fatal("no archives:", err)
	}
	for _, archive := range archives {
		t.Run(filepath.Base(archive), func(t *testing.T) {
			root := t.TempDir()
			if err := fixture.Unpack(root, archive); err != nil {
				t.Fatal(err)
			}
			beside := make(map[string][]string)
			for _, logDir := range fixture.LogDirs(t, root) {
				beside[filepath.Dir(logDir)] = append(beside[filepath.Dir(logDir)], filepath.Base(logDir))
			}
			for parent, logDirs := range beside {
				t.Run(strings.TrimPrefix(parent, root), func(t *testing.T) {
					for _, logDir := range logDirs {
						checkImage(t, parent, logDir)
					}
					if len(logDirs) > 1 {
						checkImage(t, parent, logDirs...)
					}
				})
			}
		})
	}
}

func TestEverySceneKeepsItsAnswerInView(t *testing.T) {
	for _, start := range scenes.Starts {
		t.Run(start.Name, func(t *testing.T) {
			s := scenes.New(t)
			start.Change(s)
			t.Chdir(s.Root)
			checkOutageScreens(s.Context(), t, commandLineOf(s)...)
			checkSameNextCommand(s.Context(), t, commandLineOf(s)...)
		})
	}
}
