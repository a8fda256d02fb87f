//go:build unix

package paths

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// membersOf returns the files of a bundle, as if its top directory were moved to top.
func membersOf(t *testing.T, bundle, top string) fstest.MapFS {
	t.Helper()
	unzipped, err := gzip.NewReader(bytes.NewReader(filetest.Content(t, bundle)))
	if err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{}
	for r := tar.NewReader(unzipped); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		content, readErr := io.ReadAll(r)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		files[path.Join(top, h.Name[len("kafsck-report/"):])] = &fstest.MapFile{Data: content, Mode: 0o644}
	}
}

// formsOf saves files in each way in which people pass them on, and returns the paths, which begin with name.
func formsOf(t *testing.T, files fstest.MapFS, name string) []string {
	t.Helper()
	var tarred, zipped, nested bytes.Buffer
	tarWriter, zipWriter, outer := tar.NewWriter(&tarred), zip.NewWriter(&zipped), zip.NewWriter(&nested)
	err := errors.Join(os.CopyFS(name, files), tarWriter.AddFS(files), tarWriter.Close(), zipWriter.AddFS(files), zipWriter.Close())
	attachments := fstest.MapFS{"mail/attached.tar": {Data: tarred.Bytes()}, "mail/note.txt": {Data: []byte("see attached")}}
	if err := errors.Join(err, outer.AddFS(attachments), outer.Close()); err != nil {
		t.Fatal(err)
	}
	return []string{name, filetest.Saved(t, name+".tar", tarred.Bytes()), filetest.Saved(t, name+".zip", zipped.Bytes()), filetest.Saved(t, name+"-mail.zip", nested.Bytes())}
}

func TestABundleIsRecognisedInEveryForm(t *testing.T) {
	t.Chdir(t.TempDir())
	smallLogDir(t, "data") // only its topic b is damaged
	cmdtest.ExpectOutput(t, 0, "", "report", "--topic", "a", "data", "--out", "healthy.tar.gz")
	cmdtest.ExpectOutput(t, 3, "", "report", "data", "--out", "damaged.tar.gz")
	for bundle, code := range map[string]int{"healthy.tar.gz": 0, "damaged.tar.gz": 3} {
		ofStatus, _ := cmdtest.WithInput(t, nil, "status", bundle)
		for i, top := range []string{"kafsck-report", ".", "broker-1", "ticket-1234/files/kafsck-report"} {
			for _, form := range formsOf(t, membersOf(t, bundle, top), fmt.Sprintf("form%d%d", code, i)) {
				cmdtest.ExpectOutput(t, code, "is a support bundle, so this is what", "sanity-check", form)
				cmdtest.ExpectOutput(t, ofStatus, "is a support bundle, so this is what", "status", form)
				cmdtest.ExpectOutput(t, 1, "is a support bundle, which doesn't contain the logs", "dump", form)
			}
		}
	}
}

func TestAPackedBundleAmongFixturesIsNoLogDir(t *testing.T) {
	t.Chdir(t.TempDir())
	smallLogDir(t, "fixtures/data")
	cmdtest.ExpectOutput(t, 3, "", "report", "fixtures/data", "--out", "fixtures/report.tar.gz")
	forms := formsOf(t, membersOf(t, "fixtures/report.tar.gz", "broker-1"), "fixtures/again")
	cmdtest.ExpectOutput(t, 1, "can't be read together with other data", "sanity-check", "--topic", "a", "fixtures")
	if err := os.RemoveAll(forms[0]); err != nil { // the unpacked one
		t.Fatal(err)
	}
	cmdtest.ExpectOutput(t, 0, "healthy", "sanity-check", "--topic", "a", "fixtures")
}
