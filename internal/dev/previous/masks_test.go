//go:build linux

package previous

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file has all that may differ between two runs of one program.

var (
	// A moment in seconds, milliseconds or nanoseconds, in the name of a backup, or as text.
	moment  = regexp.MustCompile(`\b\d{10}(\.\d+|\d{3}|\d{9})?\b|\d{8}T\d{6}(\.\d+)?Z|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?`)
	layouts = []string{"20060102T150405Z", "2006-01-02T15:04:05", time.DateTime}
)

var began = time.Now()

// chance matches what follows from the time or from dice. Its group stays.
var chance = []*regexp.Regexp{
	regexp.MustCompile(`(\.kafsck-)\d+`),                          // a temporary name
	regexp.MustCompile(`(kafsck-repair-0\.)[0-9a-f]{32}`),         // that of a directory
	regexp.MustCompile(`("stamps":)\[.*?\]`),                      // a journal's hashes of times
	regexp.MustCompile(`("size": )\d+,\s+"sha256": "\w+"`),        // a bundle's members, which are compared themselves
	regexp.MustCompile(`(\.tar\.gz: )[\d,]+ bytes`),               // the packed size of a bundle
	regexp.MustCompile(`(?m)^(wrote .* partitions?, )[\d.]+ k?B`), // or of a digest
	regexp.MustCompile(`("type":"(?:report|digest)",.*"bytes":)\d+`),
}

// mask replaces chance, and the moments since the comparison began. Those of the data stay.
func mask(text string) string {
	const clockTick = 2 * time.Second
	for _, pattern := range chance {
		text = pattern.ReplaceAllString(text, "${1}ANY")
	}
	return moment.ReplaceAllStringFunc(text, func(word string) string {
		when := parseMoment(word)
		if when.Before(began.Add(-clockTick)) || when.After(time.Now().Add(clockTick)) {
			return word
		}
		return "NOW"
	})
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// comparedPart returns the whole text, unless -reworded is set. Then it keeps only the lines of JSON,
// and replaces each string with a space in it, except for commands of kafsck.
func comparedPart(text string) string {
	if !*reworded {
		return text
	}
	var objects strings.Builder
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "{") {
			objects.WriteString(line)
		}
	}
	return jsonString.ReplaceAllStringFunc(objects.String(), func(value string) string {
		if strings.Contains(value, " ") && !strings.HasPrefix(value, `"kafsck `) {
			return "PHRASE"
		}
		return value
	})
}

func parseMoment(word string) time.Time {
	for _, layout := range layouts {
		if when, err := time.Parse(layout, word); err == nil {
			return when
		}
	}
	seconds, _ := strconv.ParseInt(word[:10], 10, 64)
	return time.Unix(seconds, 0)
}

// isText reports whether the content of a file is masked like an answer.
func isText(name string) bool {
	return slices.Contains([]string{".json", ".jsonl", ".ndjson", ".prom", ".txt", ".html"}, filepath.Ext(name))
}

// differsEachTime matches the files that have the time or a random id below a checksum: digests,
// a scrub's state, and the metadata of a new log dir. Their bytes are not compared.
var differsEachTime = regexp.MustCompile(`\.kfd$|^/out$|/scrub\.state$|^/(out\d*|OUT)/([^/]+/)?(meta\.properties$|__cluster_metadata-0/)`)
