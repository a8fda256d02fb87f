//go:build unix

package running

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// meanwhile is a stream that calls a function at its first write.
type meanwhile struct {
	bytes.Buffer
	do func()
}

func (m *meanwhile) Write(p []byte) (int, error) {
	m.do()
	return m.Buffer.Write(p)
}

// A file that a broker deletes after it was listed is still read: the view holds
// it. Without a running broker it is a failure.
func TestFilesThatGoMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := batchtest.NewBatch(0, 1000, batchtest.KV("k", "v")).Encode()
		files := map[string][]byte{
			"00000000000000000000.log": first, "00000000000000000000.index": {1, 2, 3}, // damage is the first thing written about it
			"00000000000000000001.log":   batchtest.NewBatch(1, 1000, batchtest.KV("k", "v")).Encode(),
			"00000000000000000001.index": nil, "00000000000000000001.timeindex": nil,
		}
		for _, c := range []struct {
			args []string
			goes string
		}{
			{[]string{"index"}, "00000000000000000001.timeindex"},
			{[]string{"index", "--simulate", "4096"}, "00000000000000000001.log"},
			{[]string{"dump"}, "00000000000000000001.timeindex"},
		} {
			for _, live := range []bool{true, false} {
				for _, quiet := range []string{"--quiet", "--quiet=false"} {
					files["00000000000000000000.log"] = first
					if len(c.args) > 1 { // only logs
						files["00000000000000000000.log"] = append(bytes.Clone(first), "garbage, garbage, garbage"...)
					}
					path := locktest.Partition(t, live, files)
					var out bytes.Buffer
					messages := &meanwhile{do: func() { locktest.Remove(t, filepath.Join(path, c.goes)) }}
					code := cmd.Run(t.Context(), append(c.args, quiet, path), cmd.Streams{Out: &out, Err: messages})
					read := strings.Contains(out.String(), c.goes) && !strings.Contains(messages.String(), c.goes)
					want := cmdtest.ExitFailed
					if live {
						want = cmdtest.ExitDamage
					}
					if code != want || read != live {
						t.Errorf("%q, broker %v, %s: exit %d\n%s", c.args, live, quiet, code, messages.String())
					}
				}
			}
		}
	})
}
