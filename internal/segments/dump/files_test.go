package dump

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Each way to select records gives an offset once, whatever copies a broker has left behind.
func TestSelectionsLeaveOutObsoleteCopies(t *testing.T) {
	log := func(value string) []byte {
		return batchtest.NewBatch(0, 1000, batchtest.KV("k", value)).WithProducer(5, 0, 0).Encode()
	}
	selections := map[string]func(*Options){
		"key":      func(o *Options) { o.Key = patternOf("k") },
		"value":    func(o *Options) { o.Value = patternOf(".") },
		"offset 0": func(o *Options) { o.HasFromOffset = true },
		"to":       func(o *Options) { o.ToOffset = 9 },
		"time":     func(o *Options) { o.FromTime = 1 },
		"producer": func(o *Options) { o.ProducerID, o.HasProducerID = 5, true },
		"tail":     func(o *Options) { o.Tail = 9 },
		"consumer": func(o *Options) { o.Committed = true },
	}
	for _, c := range []struct {
		files   map[string]string
		leftOut string
	}{
		{map[string]string{"t-0/" + logName: "served"}, ""},
		{map[string]string{"t-0/" + logName: "served", "t-0/" + logName + ".deleted": "old"}, logName + ".deleted"},
		{map[string]string{"t-0/" + logName: "served", "t-0/" + logName + ".cleaned": "old"}, logName + ".cleaned"},
		{map[string]string{"t-0/" + logName: "old", "t-0/" + logName + ".swap": "served"}, logName + ","},
		{map[string]string{"t-0/" + logName: "served", "t-0.0123456789abcdef0123456789abcdef-delete/" + logName: "old"}, "-delete"},
	} {
		root := t.TempDir()
		for name, value := range c.files {
			path := filepath.Join(root, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, log(value), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for name, set := range selections {
			o := DefaultOptions()
			o.PrintData = true
			set(&o)
			r := dumpOf(t, &o, nil, root)
			if strings.Count(r.String(), "payload: served") != 1 || strings.Contains(r.String(), "payload: old") {
				t.Errorf("%s in %v:\n%s", name, c.files, r)
			}
			needsNote := c.leftOut != ""
			if notes := string(r.messages); needsNote && !strings.Contains(notes, c.leftOut) || !needsNote && notes != "" {
				t.Errorf("%s in %v: the notes are %q", name, c.files, notes)
			}
		}
	}
}
