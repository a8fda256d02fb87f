//go:build long && unix

package paths

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

const lfsPointer = "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a214614ab2935c943f9e0ff69d22eadbb8f32b1258daaa5e2ca24d17e2393\nsize 12345\n"

var mishaps = []fileMishap{
	{"absent", func(t *testing.T, _ *rand.Rand, path string) {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}},
	{"pointer", func(t *testing.T, _ *rand.Rand, path string) { filetest.Put(t, path, []byte(lfsPointer)) }},
	{"garbage", func(t *testing.T, random *rand.Rand, path string) {
		data := filetest.Content(t, path)
		for i := range data {
			data[i] = byte(random.Uint32())
		}
		filetest.Put(t, path, data)
	}},
	{"flipped", func(t *testing.T, random *rand.Rand, path string) {
		data := filetest.Content(t, path)
		if filepath.Ext(path) == ".log" {
			data[100+random.IntN(200)] ^= 16 // in the records of the first batch, which no entry leads to
		} else {
			data[len(data)-4] ^= 64 // the position or the offset of the last entry
		}
		filetest.Put(t, path, data)
	}},
}

// However a segment is named, and whichever of its files is harmed: a command reports that,
// or says that it didn't look there.
func TestNoPassOverWhatWasNotRead(t *testing.T) {
	random := rand.New(rand.NewPCG(51, 1))
	for _, extension := range segmentExtensions {
		for _, m := range mishaps {
			s := newScene(t)
			m.apply(t, random, s.stem+extension)
			for _, n := range namings {
				paths, stdin := n.paths(t, s)
				for _, r := range readers {
					if n.several && r.onePath || !r.owes(n, m, extension) {
						continue
					}
					code, said := r.read(t, paths, stdin)
					passes := code == cmdtest.ExitOK && !admits.MatchString(said)
					if passes || allClear.MatchString(said) || code == cmdtest.ExitUsage {
						t.Errorf("%s %s, named as %s: %s: exit %d\n%s", m.name, extension, n.name, r.line, code, lastLines(said))
					}
					if m.name == "pointer" && code == cmdtest.ExitDamage {
						t.Errorf("a pointer as %s, named as %s: %s calls it damage\n%s", extension, n.name, r.line, lastLines(said))
					}
				}
			}
		}
	}
}
