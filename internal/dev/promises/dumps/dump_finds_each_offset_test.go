package dumps

import (
	"bytes"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// The partitions have compacted offsets, transaction markers, and compressed batches.
func TestDumpOffsetFindsExactlyTheRecordsOfAWholeDump(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	random := rand.New(rand.NewPCG(1, 2))
	for _, partition := range []string{"compacted-0", "txn-0", "codec-zstd-0"} {
		dump := func(flags ...string) (int, string) {
			var out bytes.Buffer
			args := append([]string{"dump", filepath.Join(dir, partition)}, flags...)
			code := cmd.Run(t.Context(), args, cmd.Streams{Out: &out, Err: io.Discard})
			return code, out.String()
		}
		_, listed := dump("-f", `%o\n`)
		present := strings.Fields(listed)
		last, _ := strconv.Atoi(present[len(present)-1])
		for range 30 {
			offset := strconv.Itoa(random.IntN(last + 5))
			wantCode, want := cmdtest.ExitNotFound, ""
			if slices.Contains(present, offset) {
				wantCode, want = cmdtest.ExitOK, offset
			}
			if code, got := dump("--offset", offset, "-f", "%o"); code != wantCode || got != want {
				t.Errorf("%s, offset %s: exit %d with %q", partition, offset, code, got)
			}
			format := []string{"text", "json", "table"}[random.IntN(3)]
			_, short := dump("-f", format, "--offset", offset)
			_, long := dump("-f", format, "--from-offset", offset, "--to-offset", offset, "--print-data-log")
			if short != long {
				t.Errorf("%s, offset %s: got\n%s\nwant\n%s", partition, offset, short, long)
			}
		}
	}
}
