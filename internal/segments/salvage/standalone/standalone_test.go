package standalone

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
)

// Java reads the path unchanged, and the addresses are readable.
func TestServerProperties(t *testing.T) {
	for _, path := range []string{"/tmp/saved", "/mnt/a b/ü#=:!", `C:\kafka\data`} {
		text := server(path)
		list, err := statefile.ParseProperties(text)
		if err != nil {
			t.Fatal(err)
		}
		values := map[string]string{}
		for _, p := range list {
			values[p.Key] = p.Value
		}
		if values["log.dirs"] != path || values["node.id"] != "1" {
			t.Errorf("%q: %q", path, values["log.dirs"])
		}
		if !strings.Contains(string(text), "\nlisteners=PLAINTEXT://127.0.0.1:19092,") {
			t.Errorf("%s", text)
		}
	}
}

func TestMirrorProperties(t *testing.T) {
	copied, left := mirrored([]metadata.Topic{{Name: "__consumer_offsets"}, {Name: "pay.ments"}, {Name: "__heartbeat"}, {Name: "pay-internal"}, {Name: "clicks_2"}})
	text := string(mirror(copied))
	for _, line := range []string{"rescued->target.topics=pay[.]ments,clicks_2", "target.bootstrap.servers=TARGET:9092", "rescued.consumer.isolation.level=read_committed"} {
		if !strings.Contains(text, "\n"+line+"\n") {
			t.Errorf("%s is missing in\n%s", line, text)
		}
	}
	if text := string(readme(left, false)); !strings.Contains(text, `doesn't copy them: ["__heartbeat" "pay-internal"].`) {
		t.Error(text)
	}
}

func TestTopicID(t *testing.T) {
	if id, again := TopicID("a"), TopicID("a"); id != again || id == TopicID("b") || id.ReservedDirectory() {
		t.Error(TopicID("a"), TopicID("b"))
	}
}

func TestALogStartPastTheEndStillHidesTheRecords(t *testing.T) {
	replica := metadata.Replica{Path: "out/t-0", LogEnd: 160}
	replica.Topic = "t"
	got := logStarts(&metadata.LogDir{Replicas: []metadata.Replica{replica}}, []Partition{{Name: "t-0", LogStart: 215}})
	if string(got) != "0\n1\nt 0 215\n" {
		t.Errorf("%q", got)
	}
}
