package digest

import (
	"bufio"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// digests returns the digest of a log dir.
func digests(t testing.TB, path string) (*Header, []*Partition) {
	t.Helper()
	s := storetest.Open(t, path)
	h, err := HeaderOf(s.Dirs()...)
	if err != nil {
		t.Fatal(err)
	}
	h.Absent = []Name{{"gone", statefile.UUID{1}, 3}}
	var list []*Partition
	for p, err := range s.Partitions() {
		if err != nil {
			t.Fatal(err)
		}
		d, _, err := Of(t.Context(), s, p)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, d)
	}
	return h, list
}

func TestFile(t *testing.T) {
	h, list := digests(t, filepath.Join(fixture.State(t, "kraft", "a/clean/n1"), "a/clean/n1"))
	list[0].Damaged = []Range{{5, 9}}
	var out bytes.Buffer
	if err := Write(&out, h, list); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "digest.kfd")
	if err := os.WriteFile(path, out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Open(nil, path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if !reflect.DeepEqual(&f.Header, h) || len(f.Refs) != len(list) || out.Len() > 1024*len(list) {
		t.Errorf("%+v, %d partitions in %d bytes", f.Header, len(f.Refs), out.Len())
	}
	for i, ref := range f.Refs {
		p, err := f.Load(ref)
		for j := range list[i].Epochs {
			list[i].Epochs[j].Line, list[i].Epochs[j].Position = 0, 0
		}
		if err != nil || !reflect.DeepEqual(p, list[i]) || ref.Name != p.Name {
			t.Errorf("%+v\n%+v\n%v", p, list[i], err)
		}
	}
	// A changed file is never accepted as another digest.
	for i := range out.Len() {
		data := bytes.Clone(out.Bytes())
		data[i] ^= 1
		if _, err := read(bytes.NewReader(data), int64(len(data))); err == nil {
			t.Fatalf("byte %d is wrong, and nobody notices", i)
		}
	}
	for _, n := range []int{0, 3, 4, 8, out.Len() - 1} {
		if _, err := read(bytes.NewReader(out.Bytes()[:n]), int64(n)); err == nil || n < 3 && !errors.Is(err, ErrNotDigest) {
			t.Errorf("%d bytes: %v", n, err)
		}
	}
}

func TestOverwrittenBytesAreReportedAsDamage(t *testing.T) {
	var out bytes.Buffer
	partitions := []*Partition{{Topic: "orders"}, {Topic: "payments"}}
	if err := Write(&out, &Header{ClusterID: "cluster"}, partitions); err != nil {
		t.Fatal(err)
	}
	// Wherever a number begins, these bytes make it too large for 64 bits.
	overflow := bytes.Repeat([]byte{0xff}, 16)
	for position := len(magic); position < out.Len(); position++ {
		data := bytes.Clone(out.Bytes())
		copy(data[position:], overflow)
		if _, err := read(bytes.NewReader(data), int64(len(data))); !errors.Is(err, ErrDamaged) {
			t.Errorf("position %d: %v", position, err)
		}
	}
}

// A length of 0 would mark the regular end of the entries.
func TestAnIncompleteLengthIsDamage(t *testing.T) {
	for _, data := range [][]byte{nil, {0x80}} {
		if _, err := readLength(bufio.NewReader(bytes.NewReader(data))); !errors.Is(err, ErrDamaged) {
			t.Errorf("%x: %v", data, err)
		}
	}
}

// Hostile input costs no more memory than its size.
func FuzzParser(f *testing.F) {
	h, list := digests(f, filepath.Join(fixture.State(f, "interrupted-cleaner", "a/8-completed/after"), "a/8-completed/after"))
	f.Add(appendHeader(nil, h))
	for _, p := range list {
		f.Add(appendPartition(nil, p))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		p := parser{data: data}
		if h := p.header(); !p.bad {
			again := parser{data: appendHeader(nil, &h)}
			if g := again.header(); again.bad || !reflect.DeepEqual(g, h) {
				t.Errorf("%+v\n%+v", h, g)
			}
		}
		p = parser{data: data}
		if d := p.partition(); !p.bad {
			again := parser{data: appendPartition(nil, d)}
			if g := again.partition(); again.bad || !reflect.DeepEqual(g, d) {
				t.Errorf("%+v\n%+v", d, g)
			}
			d.Cells.Widen(63)
		}
	})
}
