package logdir

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

func TestClassify(t *testing.T) {
	const base = "00000000000000000450"
	for _, c := range []struct {
		name      string
		content   sniff.Content
		besideLog bool
		want      Class
	}{
		{name: base + ".log", content: sniff.Zip, want: Class{AsWritten, KindLog}},
		{name: base + ".log", content: sniff.Pasted, want: Class{AsWritten, KindLog}},
		{name: base + " (1).log", content: sniff.Text, want: Class{Renamed, KindLog}},
		{name: base + ".log.txt", content: sniff.Text},
		{name: base + ".log.txt", content: sniff.Pasted, want: Class{Form: Packed}},
		{name: base + ".INDEX.old", content: sniff.Binary, want: Class{Renamed, KindOffsetIndex}},
		{name: base + ".logrotate", content: sniff.Binary},
		{name: "batch.bin", content: sniff.Batches, want: Class{Renamed, KindLog}},
		{name: "batch.bin", content: sniff.Binary},
		{name: "download", content: sniff.Tar, want: Class{Form: Packed}},
		{name: "broken.log", content: sniff.Binary, want: Class{Renamed, KindLog}},
		{name: "server.log", content: sniff.Text},
		{name: "server.log", content: sniff.Empty, want: Class{Ambiguous, KindLog}},
		{name: "000003.log", content: sniff.Binary, want: Class{Ambiguous, KindLog}},
		{name: "3.log", content: sniff.Batches, want: Class{Renamed, KindLog}},
		{name: "orders.index", content: sniff.Empty, want: Class{Ambiguous, KindOffsetIndex}},
		{name: "orders.index", content: sniff.Empty, besideLog: true, want: Class{Renamed, KindOffsetIndex}},
		{name: "notes.index.md", content: sniff.Binary},
		{name: "._" + base + ".log", content: sniff.AppleDouble, want: Class{Form: AddedByMacOS}},
		{name: "._" + base + ".log", content: sniff.Batches, want: Class{Renamed, KindLog}},
	} {
		clues := Clues{Name: c.name, Content: func() sniff.Content { return c.content }, BesideLog: func() bool { return c.besideLog }}
		if got := Classify(clues); got != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
