package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
)

// worst is the highest value among some commands.
type worst struct {
	value float64
	line  string
}

func (w *worst) note(value float64, line string) {
	if value > w.value {
		*w = worst{value, line}
	}
}

// ratio returns 0 if the smaller input has cost nothing.
func ratio[N ~int64](whole, tenth N) float64 {
	if tenth == 0 {
		return 0
	}
	return float64(whole) / float64(tenth)
}

// printGrowths prints how much more each input costs than a tenth of it.
func (b *bench) printGrowths(rows []growth) error {
	const enough = 300 * time.Millisecond
	b.countsOutput = true
	defer func() { b.countsOutput = false }()
	fmt.Println("\n|input|CPU|read|memory|output|most MiB|\n|---|---|---|---|---|---|")
	for _, g := range rows {
		if !strings.Contains(g.title, b.only) {
			continue
		}
		var cpu, read, memory, output, peak worst
		for _, line := range g.lines {
			tenths, err1 := b.best(input{g.shape, g.n / 10}, line, enough/4, []string{b.kafsck})
			wholes, err2 := b.best(g.input, line, enough, []string{b.kafsck})
			if err := cmp.Or(err1, err2); err != nil {
				return err
			}
			tenth, whole := tenths[0], wholes[0]
			cpu.note(ratio(whole.cpu, tenth.cpu), line)
			read.note(ratio(whole.read, tenth.read), line)
			memory.note(ratio(whole.memory, tenth.memory), line)
			output.note(ratio(whole.output, tenth.output), line)
			peak.note(float64(whole.memory>>20), line)
		}
		fmt.Printf("|%s %s|%.1f, %s|%.1f|%.1f|%.1f|%.0f, %s|\n", text.Number(g.n), g.title,
			cpu.value, label(cpu.line), read.value, memory.value, output.value, peak.value, label(peak.line))
	}
	return nil
}

// printTombstones prints what the repair of a large compacted partition costs.
func (b *bench) printTombstones() error {
	in := input{"bad-tombstones", 15e6}
	fmt.Println("\n|command|CPU s|to `sanity-check`|read|MiB|\n|---|---|---|---|---|")
	var check time.Duration
	for _, line := range []string{"sanity-check DIRS", "repair DIRS", "repair --apply --keep-in OUT DIRS"} {
		costs, err := b.best(in, line, 40*time.Second, []string{b.kafsck})
		if err != nil {
			return err
		}
		c := costs[0]
		check = cmp.Or(check, c.cpu)
		fmt.Printf("|%s|%.1f|%.1f|%s|%d|\n", label(line), c.cpu.Seconds(), ratio(c.cpu, check), text.Size(c.read), c.memory>>20)
	}
	return nil
}
