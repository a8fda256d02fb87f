package zoo

import (
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

func nameExhibits() []Exhibit {
	file := func(code finding.Code, name, path string, severity finding.Severity) Exhibit {
		return Exhibit{Code: code, Name: name, File: Dir0 + path, Position: -1, Slot: -1, Severity: severity, Quiet: true,
			Tree: Small(func(t Tree) { t[Dir0+path] = []byte("x") })}
	}
	orphan := func(name, path string) Exhibit {
		x := file(finding.FileOrphan, name, path, finding.Warning)
		x.Tree = Small(func(t Tree) { t[Dir0+path] = nil })
		return x
	}
	renamed := func(name string) Tree {
		t := Tree{}
		for path, data := range Small(nil) {
			t[name+path[len("small-0"):]] = data
		}
		return t
	}
	link := func(name, path string) Exhibit {
		return Exhibit{Code: finding.IOError, Name: name, Tree: Small(nil), Links: map[string]string{path: "gone/nowhere"}, File: path, Position: -1, Slot: -1, Severity: finding.Error}
	}
	marked := "small-0.0123456789abcdef0123456789abcdef-delete"
	return []Exhibit{
		file(finding.FileLeftover, "deleted", "00000000000000000000.log.deleted", finding.Info),
		file(finding.FileLeftover, "backup", "00000000000000000000.index.bak-20260102T030405.000000006Z", finding.Info),
		file(finding.FileLeftover, "half-written snapshot", "00000000000000000010-0000000002.123.checkpoint.part", finding.Info),
		{Code: finding.FileLeftover, Name: "a directory being deleted", Targets: []string{marked}, Tree: Tree{marked + "/partition.metadata": Small(nil)[Dir0+"partition.metadata"]}, File: marked, Position: -1, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.FileName, Name: "seven", Tree: Small(func(t Tree) { t[Dir0+"70.log"] = nil }), File: Dir0 + "70.log", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		file(finding.FileName, "no offset", "abc.index", finding.Error),
		{Code: finding.FileName, Name: "no partition", Targets: []string{"data"}, Tree: LogDir("data", Small(nil), Tree{"junk.dir/x": nil}), File: "data/junk.dir", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.FileName, Name: "no topic", Targets: []string{"a b-0"}, Tree: renamed("a b-0"), File: "a b-0", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true},
		file(finding.FileName, "swap without an offset", "notes.swap", finding.Error),
		file(finding.FileName, "cleaned without an offset", "x.cleaned", finding.Error),
		orphan("offset index", "00000000000000000004.index"),
		orphan("time index", "00000000000000000004.timeindex"),
		orphan("transaction index", "00000000000000000099.txnindex"),
		link("log", Seg8+".log"),
		link("index", Seg0+".index"),
		link("snapshot", Dir0+"00000000000000000011.snapshot"),
		{Code: finding.Unsupported, Name: "no file of Kafka", Targets: []string{"notes.txt"}, Tree: Tree{"notes.txt": []byte("hello")}, File: "notes.txt", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.Unsupported, Name: "no extension", Targets: []string{"README"}, Tree: Tree{"README": nil}, File: "README", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.Unsupported, Name: "too large", Tree: Small(nil), Sparse: map[string]int64{Dir0 + "leader-epoch-checkpoint": statefile.MaxTextSize + 1}, File: Dir0 + "leader-epoch-checkpoint", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true},
	}
}
