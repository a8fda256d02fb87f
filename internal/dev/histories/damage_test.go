//go:build kafka

package histories

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// damage is a change to one file of a segment.
type damage struct {
	file, how string
	content   []byte
	// provable means that the partition's own files show whatever the log dir shows about this damage.
	provable   bool
	tearsBatch bool
}

func (d damage) String() string {
	return fmt.Sprintf("%s/%s, %s", filepath.Base(filepath.Dir(d.file)), filepath.Base(d.file), d.how)
}

// apply changes the file but not its date, and returns a function that restores it.
func (d damage) apply(t *testing.T) (undo func()) {
	info, err := os.Stat(d.file)
	must(t, err)
	write := func(content []byte) {
		must(t, os.WriteFile(d.file, content, 0o644))
		must(t, os.Chtimes(d.file, info.ModTime(), info.ModTime()))
	}
	original := read(t, d.file)
	write(d.content)
	return func() { write(original) }
}

// randomDamage chooses a damage for a partition, or returns false if the chosen kind of file or place has none. It
// prefers the newest segment, because most fixtures have no other.
func randomDamage(t *testing.T, dice *rand.Rand, partition string) (damage, bool) {
	suffix := pick(dice, []string{".log", ".log", ".log", ".timeindex", ".timeindex", ".index", ".txnindex"})
	all := glob(t, partition, "*"+suffix)
	files := slices.DeleteFunc(slices.Clone(all), func(file string) bool { return len(read(t, file)) == 0 })
	if len(files) == 0 {
		return damage{}, false
	}
	file := pick(dice, []string{files[len(files)-1], pick(dice, files)})
	content := read(t, file)
	at := dice.IntN(len(content))

	flipped := bytes.Clone(content)
	flipped[at] ^= 1 << dice.IntN(8)
	ways := []damage{{how: fmt.Sprint("a bit flipped at ", at), content: flipped, provable: true}}
	cut := func(size int) damage {
		return damage{how: fmt.Sprint("cut at ", size), content: content[:size], provable: true}
	}
	switch suffix {
	case ".log":
		// Only the log dir's checkpoints can show a cut between batches, or a wrong base offset of the last batch.
		if !isInsideBatch(content, at) {
			return damage{}, false
		}
		torn := cut(at)
		torn.tearsBatch = true
		ways = append(ways, torn)
	case ".txnindex":
		ways = append(ways, cut(at-at%indexfile.TxnEntrySize+1))
	case ".index":
		ways = append(ways, cut(0), cut(at-at%indexfile.OffsetEntrySize))
	case ".timeindex":
		// A short time index of the newest segment may be a running broker's, without its zeros. But a broker writes
		// the entries of both indexes together, so an .index with entries proves that there was a time entry.
		isClosed := file != all[len(all)-1]
		indexHasEntries := len(read(t, strings.TrimSuffix(file, suffix)+".index")) > 0
		shortened := cut(at - at%indexfile.TimeEntrySize)
		shortened.provable = isClosed
		emptied := cut(0)
		emptied.provable = isClosed || indexHasEntries
		ways = append(ways, shortened, emptied)
		if indexHasEntries {
			ways = append(ways, damage{how: "zeroed", content: make([]byte, len(content)), provable: true})
		}
	}
	d := pick(dice, ways)
	d.file = file
	return d, true
}

// isInsideBatch reports whether a position is in a batch of a log, and after its base offset.
func isInsideBatch(log []byte, position int) bool {
	const baseOffsetSize = 8
	for b, err := range recordbatch.Headers(bytes.NewReader(log), int64(len(log)), 0) {
		if err == nil && b.Position+baseOffsetSize <= int64(position) && int64(position) < b.EndPosition() {
			return true
		}
	}
	return false
}
