package cmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

type countedReader struct {
	io.ReaderAt
	bytes *atomic.Int64
}

func (r countedReader) ReadAt(p []byte, position int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(p, position)
	r.bytes.Add(int64(n))
	return n, err
}

// limitedBytes runs a command with a rate limit, and counts what leaves the limiter.
func limitedBytes(t *testing.T, construct func(*globalOptions) *cobra.Command, args []string) int64 {
	t.Helper()
	var bytes atomic.Int64
	global := &globalOptions{streams: Streams{Out: io.Discard, Err: io.Discard}}
	construct(global)
	c := global.commands[0]
	check := c.check
	c.check = func(r *request) (err error) {
		if check != nil {
			err = check(r)
		}
		if r.Rate == 100e9 {
			r.Reading = func(file io.ReaderAt) io.ReaderAt { return countedReader{file, &bytes} }
		}
		return err
	}
	built := c.build(global)
	global.declare(&flagSet{command: built, set: built.PersistentFlags()})
	built.SetArgs(append(args, "--rate-limit", "100GB/s"))
	if err := built.ExecuteContext(t.Context()); err != nil {
		t.Errorf("%s %v: %v", built.Name(), args, err)
	}
	return bytes.Load()
}

func TestEveryCommandReadsItsLogsThroughTheLimiter(t *testing.T) {
	t.Chdir(fixture.Copy(t, "kafka-4.4.0/closed"))
	out := t.TempDir()
	commands := map[string]struct {
		construct  func(*globalOptions) *cobra.Command
		args, logs string
	}{
		"status":        {newStatusCommand, "--full many-0", "many-0"},
		"recovery":      {newRecoveryCommand, "many-0", "many-0"},
		"sanity-check":  {newSanityCheckCommand, "many-0", "many-0"},
		"scrub":         {newScrubCommand, ". --bytes 1TB --state OUT/state", "*"},
		"dump":          {newDumpCommand, "--deep-iteration many-0", "many-0"},
		"index":         {newIndexCommand, "many-0", "many-0"},
		"lookup":        {newLookupCommand, "--offset 2000 --verify many-0", "many-0/*1800.log"},
		"transactions":  {newTransactionsCommand, "many-0", "many-0"},
		"groups":        {newGroupsCommand, "__consumer_offsets-0", "__consumer_offsets-0"},
		"cluster":       {newClusterCommand, "__cluster_metadata-0", "__cluster_metadata-0"},
		"compare":       {newCompareCommand, "many-0 many-0", "many-0"},
		"repair":        {newRepairCommand, "many-0", "many-0"},
		"rebuild-index": {newRebuildIndexCommand, "many-0", "many-0"},
		"salvage":       {newSalvageCommand, "many-0 --out-dir OUT/saved", "many-0"},
		"report":        {newReportCommand, "many-0 --out OUT/bundle.tar.gz", "many-0"},
	}
	for _, command := range NewRootCommand(Streams{}).Commands() {
		if command.Flags().Lookup("rate-limit") == nil {
			continue
		}
		c, ok := commands[command.Name()]
		if !ok {
			t.Fatalf("add %s", command.Name())
		}
		if !strings.HasSuffix(c.logs, ".log") {
			c.logs += "/*.log"
		}
		logs, _ := filepath.Glob(c.logs)
		size := int64(0)
		for _, log := range logs {
			if info, err := os.Stat(log); err == nil {
				size += info.Size()
			}
		}
		args := strings.Fields(c.args)
		for i := range args {
			args[i] = strings.Replace(args[i], "OUT", out, 1)
		}
		if limited := limitedBytes(t, c.construct, args); size == 0 || limited < size {
			t.Errorf("%s: %d bytes went through the limiter, and its logs have %d", command.Name(), limited, size)
		}
	}
}
