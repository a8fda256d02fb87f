//go:build kafka && unix

package incidents

import (
	"context"
	"fmt"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// TestReadme follows the README.txt that salvage writes: a broker starts on the
// result, and Kafka's own tool copies its topics into a running cluster.
func TestReadme(t *testing.T) {
	k := oracle.Open(t)
	tools := k.Tools()
	k.MirrorMaker(tools)
	p := &page{t: t, dir: filepath.Join(t.TempDir(), "out")}
	if err := os.Mkdir(p.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	source := fixture.Copy(t, "kafka-4.4.0/closed")
	const twin = "odd.replica" // MirrorMaker excludes such names by default
	replace(t, filepath.Join(source, twin+"-0"), filepath.Join(source, "odd-0"))
	if err := os.Remove(filepath.Join(source, twin+"-0", "partition.metadata")); err != nil {
		t.Fatal(err)
	}
	p.shell("kafsck salvage " + source + " --out-dir " + p.dir)

	// Tests may run in parallel, so each has its own ports and target.
	target := k.BrokerUp(t.TempDir(), oracle.BrokerOpts{Format: true})
	ports, err := oracle.FreePorts(2)
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	change := strings.NewReplacer("127.0.0.1:19092", address, "127.0.0.1:19093", fmt.Sprintf("127.0.0.1:%d", ports[1]), "TARGET:9092", target.Address, "KAFKA/bin", tools)
	for _, name := range []string{"README.txt", "server.properties", "mirror.properties"} {
		file := filepath.Join(p.dir, name)
		write(t, file, []byte(change.Replace(string(read(t, file)))))
	}
	var commands []string
	for _, m := range regexp.MustCompile(`(?m)^    (/.*)$`).FindAllStringSubmatch(string(read(t, filepath.Join(p.dir, "README.txt"))), -1) {
		commands = append(commands, m[1])
	}
	if len(commands) != 4 {
		t.Fatalf("%q", commands)
	}
	background(t, p.dir, commands[0])
	oracle.Wait(t, "the salvaged broker listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	if list := p.shell(commands[1]); !strings.Contains(list, "txn\n") {
		t.Fatalf("topics: %s", list)
	}
	if seen := p.shell(strings.Replace(commands[2], "TOPIC", "txn", 1) + " --max-messages 1"); seen == "" {
		t.Error("no record is shown")
	}
	write(t, filepath.Join(p.dir, "mirror.properties"), append(read(t, filepath.Join(p.dir, "mirror.properties")), "emit.checkpoints.interval.seconds=1\nsync.group.offsets.interval.seconds=1\n"...))
	background(t, p.dir, commands[3])
	topics := []string{"txn", "many", "odd", twin, "codec-zstd", "time-disorder", "append-time", "compacted"}
	// The broker may still abort an open transaction, and then more records arrive.
	oracle.Wait(t, "all records are copied", func() bool {
		want, count := content(t, address, topics, math.MaxInt, 3*time.Second), 0
		for _, records := range want {
			count += len(records)
		}
		diff := cmp.Diff(want, content(t, target.Address, topics, count, 10*time.Second))
		t.Logf("of %d records, -salvaged +copied:\n%s", count, diff[:min(len(diff), 2000)])
		return diff == "" && len(want) == len(topics)
	})
	atEnd := regexp.MustCompile(`readers +txn +0 +(\d+) +(\d+) +0 `)
	oracle.Wait(t, "the group follows", func() bool {
		return atEnd.MatchString(p.shell(tools + "/kafka-consumer-groups.sh --bootstrap-server " + target.Address + " --describe --group readers"))
	})
}

// background runs a command until the end of the test.
func background(t *testing.T, dir, command string) {
	t.Helper()
	c := exec.Command("sh", "-c", "exec "+command)
	c.Dir = dir
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	c.Stdout, c.Stderr = log, log
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
		_ = log.Close()
		if t.Failed() {
			said := read(t, log.Name())
			t.Logf("%s:\n%s", command, said[max(0, len(said)-3000):])
		}
	})
}

// content returns what a read_committed consumer reads from topics with one
// partition, without the offsets. It stops after most records, or when none arrives
// for some time.
func content(t *testing.T, address string, topics []string, most int, patience time.Duration) map[string][]string {
	t.Helper()
	from := map[string]map[int32]kgo.Offset{}
	for _, topic := range topics {
		from[topic] = map[int32]kgo.Offset{0: kgo.NewOffset().AtStart()}
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumePartitions(from))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	records := map[string][]string{}
	for count := 0; count < most; {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		list := cl.PollFetches(ctx).Records()
		cancel()
		if len(list) == 0 {
			break
		}
		count += len(list)
		for _, r := range list {
			records[r.Topic] = append(records[r.Topic], fmt.Sprintf("%d %#v %#v %#v", r.Timestamp.UnixMilli(), r.Key, r.Value, r.Headers))
		}
	}
	return records
}
