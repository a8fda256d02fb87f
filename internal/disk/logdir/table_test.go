package logdir

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// TestTable reports missing parts of a row, and compares docs/format.md with the
// rows.
func TestTable(t *testing.T) {
	document, err := os.ReadFile("../../../docs/format.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := "*The files, from the code:*\n\n| file | read by Kafka | if it is missing when a broker starts |\n|---|---|---|\n"
	for _, kind := range Kinds() {
		about := kind.About()
		if about.Name == "" || about.Source == "" || about.Missing == "" {
			t.Errorf("kind %d (%s): the row has no name, source, or consequence of a missing file: %+v", kind, about.Name, about)
		}
		rows += fmt.Sprintf("| `%s` | %s | %s |\n", kind, about.Releases, about.Missing)
		name := about.Name
		if kind.Numbered() {
			name = "00000000000000000007-0000000001" + name
			if kind != KindKRaftCheckpoint {
				name = "00000000000000000007" + about.Name
			}
		}
		if n := ParseName(name); n.Kind != kind || !n.Canonical || n.HasOffset != kind.Numbered() {
			t.Errorf("%s is parsed as %+v", name, n)
		}
		listed(t, kind, name)
		if hasField := new(Segment).File(kind) != nil; hasField != kind.IsSegment() {
			t.Errorf("%s: Segment.File must have a field for exactly the kinds with the role SegmentLog or SegmentIndex", kind)
		}
		content := about.Content
		switch {
		case content == nil && !kind.HasBatches() && !kind.IsIndex() && kind != KindLock:
			t.Errorf("%s: nothing reads it", kind)
		case content != nil:
			err := content.Scan(strings.NewReader("{"), 1, func(any) error { return nil })
			if fault, ok := errors.AsType[*statefile.Error](err); err != nil && (!ok || content.Fault(fault) == "") || content.Entry == "" {
				t.Errorf("%s: %+v: %v", kind, content, err)
			}
		}
	}
	if !strings.Contains(string(document), rows) {
		t.Errorf("docs/format.md doesn't have these rows:\n%s", rows)
	}
}

// listed checks that a listing has a place for files of the kind.
func listed(t *testing.T, kind Kind, name string) {
	t.Helper()
	file := listing{files: []Entry{{Name: name, ParsedName: ParseName(name)}}}
	other := newPartition("t-0", file).OtherFiles
	if kind.About().InLogDir {
		other = newDir("data", file).Other
	}
	if len(other) > 0 {
		t.Errorf("%s: listed among the files that a broker ignores", kind)
	}
}

func TestAnInvalidFileOnlyYieldsWhatWasRead(t *testing.T) {
	scan := func(kind Kind, content string) (entries int, err error) {
		err = kind.About().Content.Scan(strings.NewReader(content), int64(len(content)), func(any) error {
			entries++
			return nil
		})
		return entries, err
	}
	for _, kind := range Kinds() {
		if kind.About().Content == nil {
			continue
		}
		for _, content := range []string{"", "\n", "{", "\x00\x00\x00"} {
			if entries, err := scan(kind, content); err != nil && entries > 0 {
				t.Errorf("%s with the content %q yields an entry", kind, content)
			}
		}
	}
	if entries, err := scan(KindQuorumState, `{"data_version":1,"leaderId":3}`); err == nil || entries != 1 {
		t.Errorf("a partly valid file yields %d entries and the error %v", entries, err)
	}
}
