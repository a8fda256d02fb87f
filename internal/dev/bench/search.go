package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// rareValue is in one of about 10,000 records, and is what each of the searches finds.
const rareValue = `{"type":"error","text":"Timeout: unreachable","order":471100,"mail":"zoe@mail.test","card":"4000123412341234567"}`

// plainWord is the search with which the others are compared. It is a fast case, because some of its letters are rare.
const plainWord = "unreachable"

// searches are patterns for the values of an input. ripgrep can't look into compressed batches.
var searches = []struct {
	title string
	input
	isCompressed bool
	patterns     []string
}{
	{"500 MB", input{"events", 5e8}, false, []string{
		"Timeout", "(?i)timeout", `\b471100\b`, "Timeout|Refused", "unreachable|declined|471100", `[a-z.]+@mail\.test`}},
	{"50 MB, zstd", input{"zstd-events", 5e7}, true, []string{"(?i)timeout"}},
	{"1,000 segments of 100 kB", input{"event-segments", 1000}, false, nil},
	{"20 MB", input{"events", 2e7}, false, []string{`\w{19}`}},
}

// eventBatch returns about 16 kB of events. One batch in 64 has the rareValue.
func eventBatch(offset int64) batchtest.Batch {
	const perBatch, rareEvery = 160, 64 * 160
	var records []batchtest.Record
	for o := offset; o < offset+perBatch; o++ {
		r := event(o).Records[0]
		if o%rareEvery == perBatch/2 {
			r.Value = []byte(rareValue)
		}
		records = append(records, r)
	}
	return batchtest.NewBatch(offset, firstTime+offset, records...)
}

// events builds a partition without a log dir: n bytes of eventBatch.
func events(codec batchtest.Codec) shape {
	return func(root string, n int) error {
		return repeatBatches(root, n, func(offset int64) batchtest.Batch {
			return eventBatch(offset).WithCodec(codec, batchtest.Compression{})
		})
	}
}

// repeatBatches writes a partition of n bytes, which repeats the first 64 batches.
func repeatBatches(root string, n int, batch func(offset int64) batchtest.Batch) error {
	const batches = 64
	template := rolled(batches, batches, batch)[0]
	return writeSegment(filepath.Join(root, "t-0"), batchtest.NewRepeat(template, int64(n), template.Layout.NextOffset()))
}

const (
	schemaFile  = "event.avsc"
	eventSchema = `{"type":"record","name":"Event","fields":[{"name":"id","type":"string"},{"name":"user","type":"long"},
		{"name":"page","type":"string"},{"name":"status","type":"string"}]}`
)

// avroEvents builds a partition of n bytes with values in plain Avro, and their schema. One of 10,240 has the plainWord.
func avroEvents(root string, n int) error {
	const perBatch = 160
	appendString := func(dst []byte, s string) []byte { return append(binary.AppendVarint(dst, int64(len(s))), s...) }
	err := repeatBatches(root, n, func(offset int64) batchtest.Batch {
		var records []batchtest.Record
		for o := offset; o < offset+perBatch; o++ {
			status := "ok"
			if o == perBatch/2 {
				status = plainWord
			}
			value := binary.AppendVarint(appendString(nil, fmt.Sprintf("%032x", o*0x9e3779b97f)), o%1000)
			value = appendString(appendString(value, fmt.Sprintf("/items/%05d", o*7919%100_000)), status)
			records = append(records, batchtest.Record{Key: fmt.Appendf(nil, "user-%06d", o%1000), Value: value})
		}
		return batchtest.NewBatch(offset, firstTime+offset, records...)
	})
	return errors.Join(err, os.WriteFile(filepath.Join(root, schemaFile), []byte(eventSchema), 0o600))
}

// printSearches measures dump --value beside ripgrep, which counts the matching lines in the same files.
func (b *bench) printSearches() error {
	ripgrep, err := exec.LookPath("rg")
	if err != nil {
		return fmt.Errorf("the table search needs ripgrep: %w", err)
	}
	fmt.Println("|input|`--value`|CPU s|MiB|CPU to the plain word|CPU to ripgrep|wall s|wall to ripgrep|\n|---|---|---|---|---|---|---|---|")
	for _, s := range searches {
		if !strings.Contains(s.title, b.only) {
			continue
		}
		patterns := append([]string{plainWord}, s.patterns...)
		var ownCalls, ripgrepCalls []call
		for _, pattern := range patterns {
			ownCalls = append(ownCalls, call{[]string{b.kafsck}, "dump --value " + pattern + " PART"})
			if !s.isCompressed {
				ripgrepCalls = append(ripgrepCalls, call{[]string{ripgrep}, "--no-config --text --count " + pattern + " LOGS"})
			}
		}
		costs, err := b.inTurns(s.input, 12*time.Second, append(ownCalls, ripgrepCalls...)...)
		if err != nil {
			return err
		}
		title := s.title
		for i, pattern := range patterns {
			own, cpuRatio, wallRatio := costs[i], "", ""
			if !s.isCompressed {
				reference := costs[len(patterns)+i]
				cpuRatio = fmt.Sprintf("%.1f", own.relativeTo(reference))
				wallRatio = fmt.Sprintf("%.1f", ratio(own.wall, reference.wall))
			}
			fmt.Printf("|%s|`%s`|%.2f|%d|%.2f|%s|%.2f|%s|\n", title, strings.ReplaceAll(pattern, "|", `\|`),
				own.cpu.Seconds(), own.memory>>20, own.relativeTo(costs[0]), cpuRatio, own.wall.Seconds(), wallRatio)
			title = ""
		}
	}
	return nil
}
