package cmd

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/bundle"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/packed"
)

// readPacked are the commands whose PATH may be an archive, a compressed file or
// standard input. The others write next to the files, or print commands for them.
var readPacked = []string{"cluster", "compare", "dump", "groups", "index", "lookup", "recovery", "salvage", "sanity-check", "status", "transactions"}

// readTwice are the commands that read a PATH as often as it is given.
var readTwice = []string{"compare", "dump"}

// resolvePaths replaces the PATHs of every command by what it should read: a
// directory by the log dirs in it, an archive by its content. A command that takes
// a single log dir refuses several.
func resolvePaths(global *globalOptions, root *cobra.Command) {
	for _, c := range root.Commands() {
		run, check := c.RunE, c.Args
		if _, takes := pathFiles[c.Name()]; !takes || c.Annotations[groupKey] != "" {
			continue
		}
		c.RunE = func(c *cobra.Command, args []string) (err error) {
			global.named = args
			var paths []string
			for _, path := range args {
				if slices.Contains(readPacked, c.Name()) && packed.Is(path) {
					unpacked, err := unpack(c, global, path)
					if err != nil {
						return err
					}
					defer func() { _ = unpacked.Close() }()
					path = unpacked.Path
					if global.bundle, err = bundleIn(unpacked); err != nil {
						return err
					}
					if global.bundle != nil && len(args) > 1 {
						return usageErrorf("%s is a bundle of kafsck report: give no other PATH", quoted(plainName(args[0])))
					}
					if global.bundle != nil {
						return fmt.Errorf("%s is a bundle without logs, which %s needs: status, sanity-check and recovery read it", quoted(global.named[0]), c.Name())
					}
				}
				found, err := logdir.Find(path)
				if err != nil {
					return err
				}
				if len(found) > 1 && check != nil && check(c, append(args[1:], found...)) != nil {
					return logdir.Above(path, found)
				}
				global.found = global.found || len(found) > 1 || found[0] != path
				paths = append(paths, found...)
			}
			if !slices.Contains(readTwice, c.Name()) {
				paths = logdir.Distinct(paths)
			}
			return run(c, paths)
		}
	}
}

// unpack unpacks an archive for this run. Its paths are shown as if it were a directory.
func unpack(c *cobra.Command, global *globalOptions, path string) (*packed.Unpacked, error) {
	unpacked, err := packed.Open(c.Context(), nil, path, global.streams.In)
	if err != nil {
		return nil, err
	}
	global.packed = true
	for _, stream := range []any{global.streams.Out, global.streams.Err} {
		if o, ok := stream.(*output); ok {
			o.shown = append(o.shown, [2]string{unpacked.Path, plainName(path)})
		}
	}
	if unpacked.LeftOut > 0 && !global.quiet {
		newEmitter(global, global.format).note("%s: %s left out", quoted(path), counted(int64(unpacked.LeftOut), "link or device"))
	}
	return unpacked, nil
}

// bundleIn opens the bundle that was unpacked, or returns nil if it isn't one.
func bundleIn(u *packed.Unpacked) (*bundle.Opened, error) {
	if !u.Archive {
		return nil, nil
	}
	b, err := bundle.Open(u.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// plainName returns a path in characters that need no quoting in text, JSON or
// HTML.
func plainName(path string) string {
	if path == packed.Stdin {
		return "stdin"
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || strings.ContainsRune(`"\\<>&'`, r) {
			return '_'
		}
		return r
	}, path)
}

// asGiven replaces absolute paths in commands by the form in which the user gave
// them.
func asGiven(commands [][]string, paths []string) [][]string {
	short := func(word string) string {
		for _, path := range paths {
			abs, err := filepath.Abs(path)
			if rest, below := strings.CutPrefix(word, abs); err == nil && below && (rest == "" || rest[0] == filepath.Separator) {
				return shell.NoFlag(filepath.Clean(path) + rest)
			}
		}
		return word
	}
	given := make([][]string, len(commands))
	for i, words := range commands {
		for _, word := range words {
			given[i] = append(given[i], short(word))
		}
	}
	return given
}
