package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The file extensions that shells offer when they complete a PATH. fish and PowerShell can't
// filter, and offer all files. All shells offer directories.
var (
	logExtensions   = []string{"log"}
	indexExtensions = []string{"log", "index", "timeindex", "txnindex"}
	allExtensions   = func() (all []string) {
		for _, kind := range logdir.Kinds() {
			front, extension, _ := strings.Cut(kind.String(), ".")
			isDotFile := front == "" && !kind.Numbered() // such as .lock, whereas .log follows an offset
			if extension != "" && !isDotFile && !slices.Contains(all, extension) {
				all = append(all, extension)
			}
		}
		return append(all, string(logdir.Deleted), string(logdir.Cleaned), string(logdir.Swap))
	}()
)

// describeCompletion gives cobra's command for completion scripts a help like the others.
func describeCompletion(c *cobra.Command) {
	c.Use = "completion SHELL"
	c.Short = "Print a script that completes kafsck in a shell"
	c.Long = `Print a script that completes commands, flags and their values, the codes of
findings and file names in a shell: bash, fish, powershell or zsh. The help of
each shell says where to put it. If you installed kafsck from a package, the
scripts are already in place. bash and zsh offer only files with a suitable
extension; the other shells offer all files.

Examples:
  kafsck completion bash > ~/.local/share/bash-completion/completions/kafsck
  kafsck completion zsh --help
` + exitStatusHelp(c.Name())
	for _, shell := range c.Commands() {
		shell.Short = "Print the script for " + shell.Name()
		shell.Long = completionHelp[shell.Name()] + exitStatusHelp(c.Name())
	}
	c.Args = func(c *cobra.Command, args []string) error {
		return usageErrorf("%s needs a SHELL: bash, fish, powershell or zsh", c.Name())
	}
	c.RunE = func(*cobra.Command, []string) error { return nil } // makes cobra look at Args
}

// completionHelp describes for each shell where to install the script.
var completionHelp = map[string]string{
	"bash": `Print the script for bash. It needs the package bash-completion, which finds the
script by its name when kafsck is completed for the first time.

Examples:
  source <(kafsck completion bash)
  kafsck completion bash > ~/.local/share/bash-completion/completions/kafsck
`,
	"zsh": `Print the script for zsh. It is found by its name, _kafsck, in a directory of
$fpath, by shells that are started after that. Where completion isn't in use
yet, ~/.zshrc needs the line: autoload -U compinit; compinit

Examples:
  source <(kafsck completion zsh)
  kafsck completion zsh > "${fpath[1]}/_kafsck"
`,
	"fish": `Print the script for fish, which finds it by its name.

Examples:
  kafsck completion fish | source
  kafsck completion fish > ~/.config/fish/completions/kafsck.fish
`,
	"powershell": `Print the script for PowerShell. To have it in each session, put the line of the
example into the file that $PROFILE names.

Examples:
  kafsck completion powershell | Out-String | Invoke-Expression
`,
}

// files lets the shell complete the names of directories, and of files with one of the extensions, if any are given.
func files(extensions []string) cobra.CompletionFunc {
	return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		if extensions == nil {
			return nil, cobra.ShellCompDirectiveFilterDirs
		}
		return extensions, cobra.ShellCompDirectiveFilterFileExt
	}
}

// words completes the last item of a comma-separated value from list: "a,b" becomes "a,beta". As usual in cobra, a
// word in list may be followed by a tab and its description.
func words(list []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		before := typed[:strings.LastIndexByte(typed, ',')+1]
		escaped := before != "" // bash escapes a value with a comma, and then ignores words with a description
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

// asksForCompletions reports whether a word is one of the hidden commands that a shell runs.
func asksForCompletions(word string) bool {
	return strings.HasPrefix(word, cobra.ShellCompRequestCmd)
}

// registerCompletions tells cobra how to complete the flags of a command and its subcommands. Run only calls it when a
// shell asks for completions, because cobra's global map of them keeps the whole command tree in memory.
func registerCompletions(c *cobra.Command) {
	register := func(flag *pflag.Flag) {
		v, hasValue := flag.Value.(*flagValue)
		isSynonym := hasValue && v.flag != flag // a second name that shares the value of another flag
		if !hasValue || isSynonym || v.complete == nil {
			return
		}
		if err := c.RegisterFlagCompletionFunc(flag.Name, v.complete); err != nil {
			panic(err) // it has a completion already
		}
	}
	c.PersistentFlags().VisitAll(register)
	c.Flags().VisitAll(register)
	for _, sub := range c.Commands() {
		registerCompletions(sub)
	}
}
