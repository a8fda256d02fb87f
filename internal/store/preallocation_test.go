package store

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// zeroEndedLog returns the content of a log with a size, which ends in so many zeros.
func zeroEndedLog(size, zeros int) string {
	return strings.Repeat("x", size-zeros) + strings.Repeat("\x00", zeros)
}

func TestWhatTheLogsShowAboutZeros(t *testing.T) {
	short := zeroEndedLog(8192, pageSize-1)
	for name, c := range map[string]struct {
		logs []string // the question is about the first
		want Zeros
	}{
		"less than a page":               {[]string{short}, UnwrittenZeros},
		"that in logs of the same size":  {[]string{short, short, short}, UnwrittenZeros},
		"a page":                         {[]string{zeroEndedLog(9001, pageSize)}, UnclearZeros},
		"a page in one other log":        {[]string{short, zeroEndedLog(9001, pageSize)}, UnwrittenZeros},
		"pages in two other logs":        {[]string{short, zeroEndedLog(9001, 5000), zeroEndedLog(9002, 5000)}, UnclearZeros},
		"pages in logs of the same size": {[]string{zeroEndedLog(9001, 5000), zeroEndedLog(9001, 9001)}, PreallocatedZeros},
		"a nearly full log beside those": {[]string{short, zeroEndedLog(9001, 5000), zeroEndedLog(9001, 9001)}, PreallocatedZeros},
	} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "meta.properties"), "version=0\nbroker.id=1\n")
		for i, log := range c.logs {
			write(t, filepath.Join(dir, fmt.Sprint("t-", i), "00000000000000000000.log"), log)
		}
		_, s := configOf(t, filepath.Join(dir, "t-0"), Options{})
		if got := s.ZerosAtEnd(s.Targets()[0].Partition); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestSettingsComeBeforeAGuessAboutZeros(t *testing.T) {
	const broker = "node.id=1\nprocess.roles=broker\n"
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	path := filepath.Join(dir, "many-0")
	_, s := configOf(t, path, Options{})
	clusters, err := s.Clusters()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		topic, config string
		segmentBytes  string
		zeros         int
		want          Zeros
	}{
		"on for the topic":          {topic: "true", zeros: 100, want: PreallocatedZeros},
		"on for the broker":         {config: broker + "log.preallocate=true", zeros: 100, want: PreallocatedZeros},
		"off for the topic":         {topic: "false", config: broker + "log.preallocate=true", zeros: 5000, want: UnwrittenZeros},
		"off by default":            {config: broker, zeros: 5000, want: UnwrittenZeros},
		"the broker's is not known": {zeros: 5000, want: UnclearZeros},
		"the size of a segment":     {segmentBytes: "9001", zeros: 100, want: PreallocatedZeros},
		"a byte less":               {segmentBytes: "9002", zeros: 100, want: UnwrittenZeros},
		"that size, but off":        {segmentBytes: "9001", config: broker, zeros: 100, want: UnwrittenZeros},
	} {
		write(t, filepath.Join(path, "00000000000099999999.log"), zeroEndedLog(9001, c.zeros))
		options := Options{Clusters: clusters}
		clear(clusters[0].Configs)
		settings := map[string]string{"preallocate": c.topic, "internal.segment.bytes": c.segmentBytes}
		maps.DeleteFunc(settings, func(_, value string) bool { return value == "" })
		clusters[0].Configs[cluster.Resource{Type: "topic", Name: "many"}] = settings
		if c.config != "" {
			options.Config = write(t, filepath.Join(t.TempDir(), "server.properties"), c.config)
		}
		_, s := configOf(t, path, options)
		if got := s.ZerosAtEnd(s.Targets()[0].Partition); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
