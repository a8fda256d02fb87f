package limit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"
)

func TestTheLimitItselfIsAccepted(t *testing.T) {
	l := Limit{"a test", 1}
	path := filepath.Join(t.TempDir(), "file")
	readers := map[string]func() ([]byte, error){
		"ReadFile": func() ([]byte, error) { return l.ReadFile(path) },
		"Reader": func() ([]byte, error) {
			data, _ := os.ReadFile(path)
			return io.ReadAll(l.Reader(bytes.NewReader(data)))
		},
		"Open": func() ([]byte, error) {
			f, err := l.Input(t.Context(), path, nil)
			if err != nil {
				return nil, err
			}
			defer f.Close()
			return io.ReadAll(f)
		},
	}
	for _, size := range []int{0, 1 << 20, 1<<20 + 1} {
		if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		for name, read := range readers {
			data, err := read()
			if size > 1<<20 && !errors.Is(err, Error{l}) || size <= 1<<20 && (err != nil || len(data) != size) {
				t.Errorf("%s of %d bytes: got %d, %v", name, size, len(data), err)
			}
		}
	}
	if _, err := l.ReadFile(path + ".missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if _, err := l.ReadFile(os.DevNull); err == nil {
		t.Error("a device is read")
	}
}

func TestEveryLimitIsDocumented(t *testing.T) {
	source, err := os.ReadFile("limit.go")
	page, pageErr := os.ReadFile("../../../../docs/reference/size-limits.md")
	limits := regexp.MustCompile(`= Limit\{"(.*)", (\d+)\}`).FindAllSubmatch(source, -1)
	if err := errors.Join(err, pageErr); err != nil || len(limits) == 0 {
		t.Fatalf("%d limits: %v", len(limits), err)
	}
	for _, l := range limits {
		if row := fmt.Sprintf("| %s | %s MiB |", l[1], l[2]); !bytes.Contains(page, []byte(row)) {
			t.Errorf("docs/reference/size-limits.md lacks %q", row)
		}
	}
}

func TestDrainGivesAllOrNothing(t *testing.T) {
	most := Limit{"a test", 2}
	for _, size := range []int{0, 1, 1 << 20, 1<<20 + 1, 2 << 20, 2<<20 + 1} {
		content := strings.Repeat("kafsck\n", size/7+1)[:size]
		drained, err := most.Drain(strings.NewReader(content))
		if int64(size) > most.Bytes() {
			if !errors.Is(err, Error{most}) {
				t.Errorf("%d bytes: %v", size, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(drained); err != nil || string(got) != content {
			t.Errorf("%d bytes became %d: %v", size, len(got), err)
		}
	}
}

func TestDrainPassesOnThatItsInputIsCutShort(t *testing.T) {
	cut := io.MultiReader(strings.NewReader("a line\n"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if _, err := Leaders.Drain(cut); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}
