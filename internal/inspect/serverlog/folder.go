package serverlog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Logs returns the text logs that kafsck explain reads at a path. Each log is a list of its rotated files, the oldest
// first, such as [server.log.1 server.log]. If path is a file, it is the only log.
//
// In a folder with a server.log, only that log and log-cleaner.log are chosen; otherwise all logs are. If the folder
// has no server.log but has logs in its subfolder "logs", as a Kafka installation does, that subfolder is used.
func Logs(ctx context.Context, path string) ([][]string, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return [][]string{{path}}, nil //nolint:nilerr // the read reports it
	}
	byName, err := logsIn(ctx, path)
	if err != nil {
		return nil, err
	}
	if below, _ := logsIn(ctx, filepath.Join(path, "logs")); byName["server"] == nil && len(below) > 0 {
		byName = below
	}
	names := slices.Sorted(maps.Keys(byName))
	switch {
	case len(names) == 0:
		return nil, fmt.Errorf("%s: %w", path, errNoText)
	case byName["server"] != nil:
		names = []string{"server", "log-cleaner"}
	}
	var logs [][]string
	for _, name := range names {
		if files := byName[name]; files != nil {
			logs = append(logs, oldestFirst(ctx, files))
		}
	}
	return logs, nil
}

// rotation is what follows the name of a log, as in server.log.2026-01-05-03.gz, server.log.1
// and server-2026-01-05.log.
var rotation = regexp.MustCompile(`(?:[-.]20\d\d-?\d\d-?\d\d.*|\.(?:log|out|txt|json)\b.*)$`)

// logsIn groups the paths of the text logs in a directory by their name without the rotation, such as "server".
func logsIn(ctx context.Context, dir string) (map[string][]string, error) {
	entries, err := os.ReadDir(dir)
	byName := map[string][]string{}
	for _, e := range entries {
		// server.log counts even if it is unreadable, so that the user sees that error.
		if path := filepath.Join(dir, e.Name()); e.Name() == "server.log" || isLogInFolder(ctx, path) {
			name := rotation.ReplaceAllString(e.Name(), "")
			byName[name] = append(byName[name], path)
		}
	}
	return byName, cmp.Or(err, ctx.Err())
}

// isLogInFolder reports whether one of a file's first lines has a log level or mentions an exception. It skips leading
// zeros, which logrotate's copytruncate can leave, but only if the file is named like a log. Any other file that begins
// with zeros may be a damaged segment or a huge disk image.
func isLogInFolder(ctx context.Context, path string) bool {
	if !rotation.MatchString(filepath.Base(path)) {
		return IsTextLog(path)
	}
	return hasLogLine(headOf(path, skipZeros(ctx)))
}

// oldestFirst sorts files by their first timestamps. Their names don't help, because loggers number rotated
// files in either direction, and neither do modification times, which are lost in a copy.
func oldestFirst(ctx context.Context, files []string) []string {
	began := map[string]string{}
	for _, path := range files {
		began[path] = string(timestamp.Find(headOf(path, skipZeros(ctx))))
	}
	slices.SortFunc(files, func(a, b string) int { return cmp.Or(strings.Compare(began[a], began[b]), strings.Compare(b, a)) })
	return files
}
