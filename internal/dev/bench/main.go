package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

func main() {
	log.SetFlags(0)
	var b bench
	flag.StringVar(&b.dir, "dir", "", "keep the log dirs in this directory, and use those that are there")
	flag.StringVar(&b.kafsck, "kafsck", "", "the program to measure (default: build it)")
	flag.StringVar(&b.against, "against", "", "an earlier kafsck to measure beside it")
	flag.StringVar(&b.kafka, "kafka", "", "the path of kafka-dump-log.sh")
	flag.StringVar(&b.only, "only", "", "only the inputs whose title contains this")
	flag.StringVar(&b.tables, "tables", "speed,dump,search,fixtures,growth,repairs,tombstones,production,power-cut", "the tables to print")
	flag.IntVar(&b.runs, "runs", fewestRuns, "run each command at least this often")
	flag.BoolVar(&b.verbose, "v", false, "print every measurement to stderr")
	shape := flag.String("build", "", "only build this shape into -dir")
	n := flag.Int("n", 1000, "with -build: its size")
	flag.Parse()
	var err error
	switch {
	case *shape == "":
		err = b.run()
	case shapeOf(*shape) == nil || b.dir == "":
		err = fmt.Errorf("-build needs -dir, and one of %v or %v", slices.Sorted(maps.Keys(shapes)), slices.Sorted(maps.Keys(troubles)))
	default:
		err = shapeOf(*shape)(b.dir, *n)
	}
	if err != nil {
		log.Fatal(err)
	}
}

type bench struct {
	dir, only, tables            string
	self, kafsck, against, kafka string // programs
	verbose                      bool
	runs                         int // the least number of runs of each command
	// countsOutput sends the output through a pipe, which costs the program more than /dev/null.
	countsOutput bool
}

func (b *bench) run() (err error) {
	if b.self, err = os.Executable(); err != nil {
		return err
	}
	if b.dir == "" {
		if b.dir, err = os.MkdirTemp("", "kafsck-bench"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	}
	if b.kafsck == "" {
		b.kafsck = filepath.Join(b.dir, "kafsck")
		if err := goBuild("-o", b.kafsck, "github.com/kafsck/kafsck"); err != nil {
			return err
		}
	}
	printers := map[string]func() error{
		"speed":      b.printWorkloads,
		"dump":       b.printDumps,
		"search":     b.printSearches,
		"fixtures":   b.printFixtures,
		"growth":     func() error { return b.printGrowths(ofLogDirs) },
		"repairs":    func() error { return b.printGrowths(ofRepairs) },
		"tombstones": b.printTombstones,
		"production": b.printProduction,
		"power-cut":  b.printPowerCut,
	}
	for table := range strings.SplitSeq(b.tables, ",") {
		if printers[table] == nil {
			return fmt.Errorf("-tables takes some of %v", slices.Sorted(maps.Keys(printers)))
		}
		err = errors.Join(err, printers[table]())
	}
	return err
}

func goBuild(args ...string) error {
	out, err := exec.Command("go", append([]string{"build"}, args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}

// label leaves the paths out of a command line.
func label(line string) string {
	if command, toFile := strings.CutSuffix(line, " > OUT"); toFile {
		return label(command) + " to a file"
	}
	return "`" + regexp.MustCompile(` (--files |--keep-in |--leaders )?[A-Z].*| --offset.*| --timestamp.*| --accept-loss.*`).ReplaceAllString(line, "") + "`"
}

func (b *bench) printWorkloads() error {
	franzProgram := filepath.Join(b.dir, "franz")
	if err := goBuild("-tags", "long", "-o", franzProgram, "github.com/kafsck/kafsck/internal/dev/bench/franz"); err != nil {
		return err
	}
	fmt.Println("|input|command|wall s|CPU s|MiB|CPU to earlier|\n|---|---|---|---|---|---|")
	for _, w := range workloads {
		title := w.title
		for _, line := range w.lines {
			if !strings.Contains(w.title, b.only) || strings.HasPrefix(line, kafka) && b.kafka == "" {
				continue
			}
			programs := [][]string{{b.kafsck}}
			name, args, _ := strings.Cut(line, " ")
			if other, ok := map[string][]string{cat: {cat}, franz: {franzProgram}, kafka: {b.kafka}}[name]; ok {
				programs[0] = other
			} else if args = line; b.against != "" {
				programs = append(programs, []string{b.against})
			}
			costs, err := b.best(w.input, args, 6*time.Second, programs...)
			if errors.Is(err, errWrongUsage) && len(programs) > 1 { // the earlier build may lack a flag
				costs, err = b.best(w.input, args, 6*time.Second, programs[0])
			}
			if err != nil {
				return err
			}
			ratio := ""
			if len(costs) > 1 {
				ratio = fmt.Sprintf("%.2f", costs[0].relativeTo(costs[1]))
			}
			fmt.Printf("|%s|%s|%.2f|%.2f|%d|%s|\n", title, label(line), costs[0].wall.Seconds(), costs[0].cpu.Seconds(), costs[0].memory>>20, ratio)
			title = ""
		}
	}
	return nil
}
