package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
)

// earlier stands for the same command line in the program of -against.
const earlier = "an earlier kafsck"

// dumps are everyday uses of dump, each with what it is compared with, and its target.
// All of them should also stay below 64 MiB.
var dumps = []struct {
	title string
	input
	line, reference, target string
}{
	{"1 GB", input{"plain", 1e9}, `dump -f %s\n LOG > OUT`, cat + " LOG > OUT", "ratio ≤ 2"},
	{"1 GB", input{"plain", 1e9}, "dump -f table LOG", "dump LOG", "ratio ≤ 1.2"},
	{"200 MB, zstd", input{"zstd", 2e8}, "dump -f table LOG", "dump LOG", ""},
	{"1 GB", input{"plain", 1e9}, "dump --tail 10 PART", "", "read < 10 MB"},
	{"1 GB", input{"plain", 1e9}, "dump -f json --print-data-log LOG", earlier, ""},
	{"1 GB", input{"plain", 1e9}, "dump -J LOG", "dump -f json --print-data-log LOG", "ratio ≤ 1.1"},
	{"300 MB in transactions", input{"batched-transactions", 3e8}, "dump -J PART", "dump -f json --print-data-log PART", "ratio ≤ 1.5"},
	{"300 MB in transactions", input{"batched-transactions", 3e8}, `dump -f %o:%k:%s\n PART`, "dump -J PART", "ratio ≤ 1"},
	{"300 MB in transactions", input{"batched-transactions", 3e8}, "dump --grep absent PART", "dump PART", ""},
	{"300 MB in transactions", input{"batched-transactions", 3e8}, "dump -J --tail 10 PART", "", "read < 10 MB"},
	{"500,000 transactions", input{"transactions", 5e5}, "dump -J PART", "dump -f json --print-data-log PART", "ratio ≤ 1.5"},
	{"2,000 tiny segments", input{"tiny-segments", 2000}, "dump --committed PART", "", ""},
}

func (b *bench) printDumps() error {
	fmt.Println("|input|command|CPU s|MiB|read|compared with|ratio|target|\n|---|---|---|---|---|---|---|---|")
	for _, d := range dumps {
		if !strings.Contains(d.title, b.only) {
			continue
		}
		calls, against := []call{{[]string{b.kafsck}, d.line}}, ""
		switch args, isCat := strings.CutPrefix(d.reference, cat+" "); {
		case d.reference == "", d.reference == earlier && b.against == "":
		case d.reference == earlier:
			calls, against = append(calls, call{[]string{b.against}, d.line}), earlier
		case isCat:
			calls, against = append(calls, call{[]string{cat}, args}), label(d.reference)
		default:
			calls, against = append(calls, call{[]string{b.kafsck}, d.reference}), label(d.reference)
		}
		costs, err := b.inTurns(d.input, 12*time.Second, calls...)
		if err != nil {
			return err
		}
		own, ratio := costs[0], ""
		if len(costs) > 1 {
			ratio = fmt.Sprintf("%.2f", own.relativeTo(costs[1]))
		}
		fmt.Printf("|%s|%s|%.2f|%d|%s|%s|%s|%s|\n", d.title, label(d.line), own.cpu.Seconds(), own.memory>>20, text.Size(own.read), against, ratio, d.target)
	}
	return nil
}
