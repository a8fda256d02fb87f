package packed

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"io/fs"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
)

var lastWrite = time.Unix(1_700_000_000, 0)

// archive returns a tar archive of headers; Linkname is the content of a file.
func archive(t testing.TB, members ...tar.Header) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range members {
		content := ""
		if h.Typeflag == tar.TypeReg {
			content, h.Linkname = h.Linkname, ""
		}
		h.Size, h.ModTime, h.Mode = int64(len(content)), lastWrite, 0o777
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, content); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func file(name, content string) tar.Header {
	return tar.Header{Typeflag: tar.TypeReg, Name: name, Linkname: content}
}

func gzipped(t testing.TB, data []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func zstandard(t testing.TB, data []byte) []byte {
	t.Helper()
	w, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	return w.EncodeAll(data, nil)
}

// open unpacks data in a temporary directory of the test, which must be empty at
// the end.
func open(t *testing.T, ctx context.Context, data []byte) (map[string]string, int, error) {
	t.Helper()
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	files := map[string]string{}
	u, err := Open(ctx, nil, Stdin, bytes.NewReader(data), math.MaxInt64)
	if err == nil {
		err = filepath.WalkDir(u.Path, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			name, _ := filepath.Rel(u.Path, path)
			content, err := os.ReadFile(path)
			files[filepath.ToSlash(name)] = string(content)
			return err
		})
		if e := u.Close(); e != nil {
			t.Error(e)
		}
	}
	if left, e := os.ReadDir(tmp); e != nil || len(left) > 0 {
		t.Errorf("%v is left: %v", left, e)
	}
	if u == nil {
		return files, 0, err
	}
	return files, u.LeftOut, err
}

func TestOpen(t *testing.T) {
	zeros := strings.Repeat("\x00", 10_000)
	plain := archive(t, tar.Header{Typeflag: tar.TypeDir, Name: "data/"}, file("./data/t-0/0.log", "one"+zeros+"two"), file("/data/meta.properties", ""),
		tar.Header{Typeflag: tar.TypeSymlink, Name: "data/t-1", Linkname: "/etc"}, file("data/t-1/0.index", zeros))
	want := map[string]string{"data/t-0/0.log": "one" + zeros + "two", "data/meta.properties": "", "data/t-1/0.index": zeros}
	for name, data := range map[string][]byte{"tar": plain, "tar.gz": gzipped(t, plain), "tar.zst": zstandard(t, plain)} {
		got, leftOut, err := open(t, t.Context(), data)
		if diff := cmp.Diff(want, got); diff != "" || err != nil || leftOut != 1 {
			t.Errorf("%s: %v, %d left out, -want +got:\n%s", name, err, leftOut, diff)
		}
	}
	// A single file gets the name that a broker would give it.
	log := "\x00\x00\x00\x00\x00\x00\x01\xc2 and so on"
	for _, data := range [][]byte{[]byte(log), gzipped(t, []byte(log)), zstandard(t, []byte(log))} {
		if got, _, err := open(t, t.Context(), data); err != nil || !maps.Equal(got, map[string]string{".": log}) {
			t.Errorf("%q %v", got, err)
		}
	}
}

func TestTimesAreKept(t *testing.T) {
	for _, data := range [][]byte{archive(t, file("a", "1")), zipped(t, "a", "1")} {
		u, err := Open(t.Context(), nil, Stdin, bytes.NewReader(data), math.MaxInt64)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(filepath.Join(u.Path, "a")); err != nil || !info.ModTime().Equal(lastWrite) {
			t.Errorf("%v, %v", info, err)
		}
		u.Close()
	}
}

// A log whose first page was lost is damage, not missing input.
func TestLogThatBeginsWithZeros(t *testing.T) {
	log := string(make([]byte, 4096)) + "batches"
	if got, _, err := open(t, t.Context(), []byte(log)); got["."] != log || err != nil {
		t.Error(len(got), err)
	}
}

// Hostile archives are refused, and leave no files.
func TestHostile(t *testing.T) {
	was := limits
	defer func() { limits = was }()
	limits.spare, limits.ratio, limits.preallocated, limits.members = 1<<20, 10, 8<<20, 3
	for name, c := range map[string]struct {
		data []byte
		says string
	}{
		"leads out":     {archive(t, file("a/../../x", "")), "leads out"},
		"members":       {archive(t, file("a", ""), file("b", ""), file("c", ""), file("d", "")), "more than 3 members"},
		"levels":        {archive(t, file(strings.Repeat("a/", 70)+"x", "")), "more than 64 levels"},
		"empty":         {nil, "is empty"},
		"no members":    {gzipped(t, archive(t)), "has no files"},
		"7z":            {[]byte("7z\xbc\xaf\x27\x1c"), "packed with 7z"},
		"a file as dir": {archive(t, file("x", "1"), file("x/y", "2")), "x"},
		"unfolds":       {gzipped(t, bytes.Repeat([]byte{1}, 4<<20)), "far more"},
		"zeros":         {zstandard(t, append([]byte{1}, make([]byte, 64<<20)...)), "far more"},
		"cut":           {gzipped(t, archive(t, file("x", "1")))[:40], "unexpected EOF"},
		"cut tar":       {archive(t, file("x", strings.Repeat("1", 5000)))[:2000], "unexpected EOF"},
	} {
		if got, _, err := open(t, t.Context(), c.data); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v, %d files", name, err, len(got))
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := open(t, ctx, archive(t, file("x", "1"))); err == nil {
		t.Error("goes on after an interrupt")
	}
}

// Whatever the input, no files are left, and none is written elsewhere.
func TestMutated(t *testing.T) {
	plain := archive(t, file("data/t-0/0.log", "one"), tar.Header{Typeflag: tar.TypeSymlink, Name: "x", Linkname: "/"}, file("x/y", "two"))
	for _, seed := range [][]byte{plain, gzipped(t, plain), zstandard(t, plain)} {
		for i := range 100 {
			data, random := bytes.Clone(seed), rand.New(rand.NewPCG(1, uint64(i)))
			for range 1 + random.IntN(3) {
				data[random.IntN(len(data))] = byte(random.IntN(256))
			}
			files, _, _ := open(t, t.Context(), data)
			for name := range files {
				if name != "." && !filepath.IsLocal(name) {
					t.Errorf("%q", name)
				}
			}
		}
	}
}
