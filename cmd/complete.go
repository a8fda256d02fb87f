package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/packed"
)

// The extensions of files in partitions and log dirs, by which shells choose.
// Shells that can't (fish and PowerShell) offer all files, and all of them offer
// directories.
var (
	logExtensions   = []string{"log"}
	indexExtensions = []string{"log", "index", "timeindex", "txnindex"}
	allExtensions   = func() (all []string) {
		for _, kind := range logdir.Kinds() {
			front, extension, _ := strings.Cut(kind.String(), ".")
			if extension != "" && (front != "" || kind.Numbered()) && !slices.Contains(all, extension) {
				all = append(all, extension)
			}
		}
		return append(all, string(logdir.Deleted), string(logdir.Cleaned), string(logdir.Swap))
	}()
)

// pathFiles are the files that the arguments of a command may be.
var pathFiles = map[string][]string{
	"dump": allExtensions, "sanity-check": allExtensions, "report": allExtensions,
	"index": indexExtensions, "cluster": {"log", "checkpoint"},
	"lookup": logExtensions, "rebuild-index": logExtensions, "salvage": logExtensions, "transactions": logExtensions, "groups": logExtensions, "compare": append([]string{"kfd"}, logExtensions...),
	"rebuild-metadata": {"kfd"}, "recovery": nil, "scrub": nil, "status": nil, "usage": nil, // directories, and the formats of readPacked
}

// flagFiles are the files that a flag names; nil stands for directories.
var flagFiles = map[string][]string{
	"out-dir": nil, "html": {"html"}, "out": {"gz"}, "baseline": {"ndjson", "json"}, "from": logExtensions, "files": allExtensions,
}

// flagValues are the values of flags that have few. The items of a list are
// completed one by one.
var flagValues = map[string][]string{
	"color":             {"auto", "always", "never"},
	"progress":          {"auto", "always", "never"},
	"depth":             {"headers", "checksums", "records"},
	"fail-on":           {"error", "warning", "info"},
	"cleanup-policy":    {"auto", "delete", "compact"},
	"kinds":             {"offset", "time", "txn"},
	"rule":              {"recover", "append"},
	"damaged":           {"refuse", "prefix"},
	"decode":            {"auto", "never"},
	"value-format":      {"utf8", "hex", "base64", "redacted"},
	"key-decoder-class": {"string", "integer", "long", "bytearray"},
}

// moreFormats are the values of --format that only some commands have.
var moreFormats = map[string][]string{
	"sanity-check": {"junit", "sarif", "github", formatHTML},
	"recovery":     {formatHTML},
	"groups":       {formatCSV},
}

// addCompletions registers the shell completions of all commands.
func addCompletions(root *cobra.Command) {
	for _, c := range root.Commands() {
		if c.Annotations[groupKey] != "" {
			continue
		}
		if extensions, ok := pathFiles[c.Name()]; ok {
			if slices.Contains(readPacked, c.Name()) {
				extensions = append(slices.Clone(extensions), packed.Extensions...)
			}
			c.ValidArgsFunction = files(extensions)
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if extensions, ok := flagFiles[f.Name]; ok {
				complete(c, f, files(extensions))
			}
			switch f.Name {
			case "only", "ignore":
				complete(c, f, words(codeNames()))
			case "value-decoder-class":
				complete(c, f, words(flagValues["key-decoder-class"]))
			default:
				if values, ok := flagValues[f.Name]; ok {
					complete(c, f, words(values))
				}
			}
		})
	}
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if values, ok := flagValues[f.Name]; ok {
			complete(root, f, words(values))
		}
	})
	complete(root, root.PersistentFlags().Lookup("format"), func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		return words(append([]string{formatText, formatTable, formatJSON}, moreFormats[c.Name()]...))(c, args, typed)
	})
}

func complete(c *cobra.Command, f *pflag.Flag, with cobra.CompletionFunc) {
	// It fails for flags that don't exist or have a completion already.
	if err := c.RegisterFlagCompletionFunc(f.Name, with); err != nil {
		panic(err)
	}
}

// files lets the shell complete names of files with one of the extensions, and
// of directories.
func files(extensions []string) cobra.CompletionFunc {
	return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		if extensions == nil {
			return nil, cobra.ShellCompDirectiveFilterDirs
		}
		return extensions, cobra.ShellCompDirectiveFilterFileExt
	}
}

// words completes one of a few words, also after a comma.
func words(list []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		before := typed[:strings.LastIndexByte(typed, ',')+1]
		escaped := before != "" // bash escapes the value, and then ignores words with a description
		var chosen []string
		for _, word := range list {
			if escaped {
				word, _, _ = strings.Cut(word, "\t")
			}
			if strings.HasPrefix(word, typed[len(before):]) {
				chosen = append(chosen, before+word)
			}
		}
		return chosen, cobra.ShellCompDirectiveNoFileComp
	}
}
