package layers

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var repository = os.DirFS("../../..")

// blockAfter returns the first code block after a heading of docs/dev/architecture.md.
func blockAfter(t *testing.T, heading string) string {
	t.Helper()
	page, err := fs.ReadFile(repository, "docs/dev/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?ms)^" + heading + "$.*?^```\\w*\n(.*?)^```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("docs/dev/architecture.md has no code block after %q", heading)
	}
	return string(block[1])
}

// folder is one entry of the list in docs/dev/architecture.md.
type folder struct {
	path    string
	isLayer bool // it isn't indented
	// isGroup means that the list has the folders inside it.
	isGroup bool
}

// listedFolders returns the folders from the top down.
func listedFolders(t *testing.T) []folder {
	t.Helper()
	var folders []folder
	layer := -1
	entry := regexp.MustCompile(`(?m)^(  )?(\S+)`) // the further lines of a description are indented more
	for _, m := range entry.FindAllStringSubmatch(blockAfter(t, "## Folders"), -1) {
		indent, name := m[1], m[2]
		if indent != "" {
			folders[layer].isGroup = true
			folders = append(folders, folder{path: folders[layer].path + "/" + name})
			continue
		}
		if name == "main.go" {
			name = "."
		}
		layer = len(folders)
		folders = append(folders, folder{path: name, isLayer: true})
	}
	return folders
}

func TestFoldersImportWhatIsListedBelowThem(t *testing.T) {
	folders := listedFolders(t)
	placeOf := func(pkg string) int {
		return slices.IndexFunc(folders, func(f folder) bool { return !f.isGroup && within(pkg, f.path) })
	}
	isUsed := make([]bool, len(folders))
	for name, p := range linkedPackages(t) {
		place := placeOf(name)
		if place < 0 {
			t.Errorf("%s is in no folder that docs/dev/architecture.md lists", name)
			continue
		}
		isUsed[place] = true
		for _, imported := range p.Imports {
			if lower, ours := ownName(imported); ours && placeOf(lower) < place {
				t.Errorf("%s imports %s, which isn't listed below it", name, lower)
			}
		}
	}
	for i, f := range folders {
		if !f.isGroup && !isUsed[i] {
			t.Errorf("%s is listed twice, or is no part of the program", f.path)
		}
	}
}

func TestTheDiagramShowsTheListedLayers(t *testing.T) {
	diagram := blockAfter(t, "# How kafsck is built")
	var boxes, drawn, listed []string
	for _, box := range regexp.MustCompile(`(\w+)\["([^<]+)<br>`).FindAllStringSubmatch(diagram, -1) {
		boxes = append(boxes, box[1])
		drawn = append(drawn, strings.Split(box[2], ", ")...)
	}
	for _, f := range listedFolders(t) {
		if f.isLayer && f.path != "." {
			listed = append(listed, f.path)
		}
	}
	if !slices.Equal(drawn, listed) {
		t.Errorf("the diagram has %q, but the list has %q", drawn, listed)
	}
	if arrows := strings.Join(boxes, " --> "); !strings.Contains(diagram, arrows) {
		t.Errorf("the diagram lacks the arrows %s", arrows)
	}
}
