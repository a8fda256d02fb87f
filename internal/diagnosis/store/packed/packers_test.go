package packed

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
)

// zipped returns a zip archive of names, each followed by its content.
func zipped(t testing.TB, pairs ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		f, err := w.CreateHeader(&zip.FileHeader{Name: pair[0], Method: zip.Deflate, Modified: lastWrite})
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(f, pair[1])
	}
	w.Close()
	return b.Bytes()
}

func link(kind byte, name, target string) tar.Header {
	return tar.Header{Typeflag: kind, Name: name, Linkname: target}
}

func TestHabitsOfPackers(t *testing.T) {
	const apple = "\x00\x05\x16\x07 Mac OS X"
	a, b := file("d/a", "1"), file("d/b", "1")
	for name, data := range map[string][]byte{
		"a hard link":             archive(t, a, link(tar.TypeLink, "d/b", "./d/a")),
		"a file named twice":      archive(t, a, b, link(tar.TypeLink, "d/b", "d/b")),
		"a symbolic link":         archive(t, link(tar.TypeSymlink, "d/b", "a"), a),
		"tar -r":                  archive(t, file("d/a", "old"), b, a),
		"cat":                     slices.Concat(gzipped(t, archive(t, a)), gzipped(t, archive(t, b))),
		"padded gzip":             append(gzipped(t, archive(t, a, b)), make([]byte, 9000)...),
		"padded zstd":             append(zstandard(t, archive(t, a, b)), make([]byte, 9000)...),
		"two pipes of bsdtar":     slices.Concat(gzipped(t, archive(t, a)), make([]byte, 9000), gzipped(t, archive(t, b)), make([]byte, 9000)),
		"little padding":          slices.Concat(gzipped(t, archive(t, a)), make([]byte, 3), gzipped(t, archive(t, b)), make([]byte, 3)),
		"padding between zstd":    slices.Concat(zstandard(t, archive(t, a)), make([]byte, 9000), zstandard(t, archive(t, b))),
		"tar of macOS":            archive(t, file("._d", apple), file("d/._a", apple), a, b),
		"zip of macOS":            zipped(t, "d/a", "1", "__MACOSX/d/._a", apple, "d/b", "1"),
		"zip of PowerShell":       zipped(t, `d\`, "", `d\a`, "1", `d\b`, "1"),
		"zip that was compressed": gzipped(t, zipped(t, "d/a", "1", "d/b", "1")),
	} {
		got, leftOut, err := open(t, t.Context(), data)
		if diff := cmp.Diff(map[string]string{"d/a": "1", "d/b": "1"}, got); diff != "" || leftOut > 0 || err != nil {
			t.Errorf("%s: %v, %d left out, -want +got:\n%s", name, err, leftOut, diff)
		}
	}
}

// A partition that is only a link in the archive must not vanish in silence.
func TestLinksToNothing(t *testing.T) {
	data := archive(t, link(tar.TypeSymlink, "data/orders-0", "../../disk2/orders-0"), link(tar.TypeSymlink, "latest", "/disk2"))
	u, err := Open(t.Context(), nil, Stdin, iotest.OneByteReader(bytes.NewReader(data)), math.MaxInt64)
	if err != nil {
		t.Fatal(err)
	}
	defer u.Close()
	if u.LeftOut != 2 || !slices.Equal(u.Missing, []string{"data/orders-0"}) {
		t.Errorf("%d left out, missing %q", u.LeftOut, u.Missing)
	}
}

// Wherever an archive is cut, or a compressed one is changed, the result is all files or
// an error that blames the archive.
func TestDamageIsTheArchives(t *testing.T) {
	long := strings.Repeat("b", 120) // needs a header of its own
	want := map[string]string{"a": string(make([]byte, 1024)), long: "two"}
	plain := archive(t, file("a", want["a"]), file(long, "two"))
	check := func(what string, at int, data []byte) {
		got, _, err := open(t, t.Context(), data)
		if err == nil && !maps.Equal(got, want) || err != nil && !strings.Contains(err.Error(), "the archive is") {
			t.Errorf("%s at %d: %d files, %v", what, at, len(got), err)
		}
	}
	for at := 384; at < len(plain); at += 128 {
		check("tar cut", at, plain[:at])
	}
	for name, data := range map[string][]byte{"gzip": gzipped(t, plain), "zstd": zstandard(t, plain), "zip": zipped(t, "a", want["a"], long, "two")} {
		for at := 10; at < len(data); at += 5 {
			check(name+" cut", at, data[:at])
			if name != "zip" { // which has no checksum for names
				changed := bytes.Clone(data)
				changed[at] ^= 4
				check(name+" changed", at, changed)
			}
		}
	}
}

func TestZerosOfIndexesHaveTheirOwnLimit(t *testing.T) {
	if need := int64(4000 * 20 << 20); limits.preallocated < 2*need {
		t.Errorf("a killed broker with 4,000 partitions has %d bytes of zeros", need)
	}
	was := limits
	defer func() { limits = was }()
	limits.spare, limits.ratio = 64<<10, 1
	for name, accepted := range map[string]bool{"t-0/00000000000000000000.timeindex": true, "disk.img": false} {
		if _, _, err := open(t, t.Context(), zstandard(t, archive(t, file(name, string(make([]byte, 10<<20)))))); (err == nil) != accepted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzOpen(f *testing.F) {
	plain := archive(f, file("t-0/0.log", "one"), link(tar.TypeLink, "b", "t-0/0.log"), link(tar.TypeSymlink, "c", "b"))
	for _, seed := range [][]byte{plain, gzipped(f, plain), zstandard(f, plain), zipped(f, "a", "1"), []byte("BZh91AY&SY"), []byte("\xfd7zXZ\x00\x00\x04\xe6\xd6\xb4\x46")} {
		f.Add(seed)
	}
	was := limits
	defer func() { limits = was }()
	limits.spare, limits.ratio, limits.preallocated = 1<<20, 0, 1<<20
	f.Fuzz(func(t *testing.T, data []byte) {
		files, _, _ := open(t, t.Context(), data) // which checks that nothing is left
		for name, content := range files {
			if !filepath.IsLocal(name) || len(content) > 6<<20 {
				t.Errorf("%q has %d bytes", name, len(content))
			}
		}
	})
}

// An intact archive whose window is too large is refused by the limit, in its first stream or a later one.
func TestLargeWindowIsNoDamage(t *testing.T) {
	// The byte "x", packed by liblzma with a dictionary of 192 MiB, and with preset 0.
	large, _ := hex.DecodeString("fd377a585a000004e6d6b446020021011f000000fe60edde010000780000000045aeef83f8ee160a00011901a52c81cc1fb6f37d010000000004595a")
	small, _ := hex.DecodeString("fd377a585a000004e6d6b446020021010c0000008f98419c010000780000000045aeef83f8ee160a00011901a52c81cc1fb6f37d010000000004595a")
	for _, data := range [][]byte{large, slices.Concat(small, large)} {
		_, _, err := open(t, t.Context(), data)
		if !errors.Is(err, errWindow) || strings.Contains(err.Error(), "damaged") {
			t.Error(err)
		}
	}
}

// Missing must be complete, so an archive is refused if that list would take too much memory.
func TestLimitOfMissingNames(t *testing.T) {
	was := limits
	defer func() { limits = was }()
	data := archive(t, link(tar.TypeSymlink, "t-0", "absent"), link(tar.TypeSymlink, "t-1", "absent"))
	for limit, refused := range map[int]bool{5: true, 6: false} {
		limits.missingNames = limit
		if _, _, err := open(t, t.Context(), data); IsRefusal(err) != refused {
			t.Errorf("limit %d: %v", limit, err)
		}
	}
}
