package main

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

// fixtures are the ways to make a fixture, each with its target.
var fixtures = []struct {
	title string
	input
	flags, target string
}{
	{"1 GB", input{"plain", 1e9}, "--records 2000000-2000099", "read < 10 MB"},
	{"1 GB", input{"plain", 1e9}, "--redact", "MiB < 64"},
	{"200 MB, zstd", input{"zstd", 2e8}, "--redact", "MiB < 64"},
}

func (b *bench) printFixtures() error {
	fmt.Println("|input|command|CPU s|MiB|read|target|\n|---|---|---|---|---|---|")
	for _, f := range fixtures {
		if !strings.Contains(f.title, b.only) {
			continue
		}
		line := "salvage " + f.flags + " PART --out-dir OUT"
		costs, err := b.best(f.input, line, 0, []string{b.kafsck})
		if err != nil {
			return err
		}
		c := costs[0]
		fmt.Printf("|%s|%s|%.2f|%d|%s|%s|\n", f.title, label(line), c.cpu.Seconds(), c.memory>>20, text.Size(c.read), f.target)
	}
	return nil
}
