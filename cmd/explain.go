package cmd

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/advice/serverlog"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/internal/text/similar"
	"github.com/kafsck/kafsck/internal/ui"
)

func newExplainCommand(global *globalOptions) *cobra.Command {
	c := command{
		use:   "explain [flags] [CODE... | EXCEPTION | MESSAGE | FILE...]",
		short: "Explain a broker's error or a finding's code, and what to do next",
		long: `Find the first cause in a broker's log, with its partition or file and the command
to run. FILE is a server.log, or - for standard input: plain or JSON, compressed
or not, also from docker logs, kubectl logs or journalctl. If the broker failed in
several runs, the newest counts. You can also paste a MESSAGE, or name an
EXCEPTION. The exit status is 4 if there is no error, or kafsck doesn't know it.

For the CODE of a finding, explain what it means, its cause, what the broker does
about it, when it is legal, and what to do next. Without arguments, list all codes.`,
		examples: `
  kafsck explain
  kafsck explain batch-crc-mismatch
  kafsck explain CorruptRecordException
  kafsck explain 'No readable meta.properties files found.'
  kafsck explain --format json | jq -r .code`,
		group: groupCheck,
		paths: pathRules{none: true},
		run: func(ctx context.Context, _ *store.Store, p *ui.Printer) error {
			switch args := p.Paths; {
			case len(args) == 0:
				p.ExplanationList(finding.Explanations())
			case slices.Contains(finding.Codes, finding.Code(args[0])):
				return explainCodes(p, args)
			case namesFile(args):
				for _, path := range args {
					d, err := serverlog.ReadFile(ctx, path, global.streams.In)
					if p.Failed(err); err == nil {
						p.Diagnosis(path, d)
					}
				}
			default:
				return explainMessage(ctx, p, args)
			}
			return nil
		},
	}.build(global)
	c.ValidArgsFunction = func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		codes, _ := words(codeNames())(c, args, typed)
		return codes, cobra.ShellCompDirectiveDefault // files, if no code fits
	}
	return c
}

var (
	likeFile  = regexp.MustCompile(`^\S*([/\\]|\.(log|txt|json|out)\b)\S*$`)
	likeCodes = regexp.MustCompile(`^[a-z]*(-[-a-z]*( [-a-z]+)*)?$`)
)

func namesFile(args []string) bool {
	_, err := os.Stat(args[0])
	return err == nil || args[0] == packed.Stdin || len(args) == 1 && likeFile.MatchString(args[0]) && !strings.Contains(args[0], "Exception")
}

func explainMessage(ctx context.Context, p *ui.Printer, args []string) error {
	message := strings.Join(args, " ")
	if causes := serverlog.Candidates(message); causes != nil {
		p.Candidates(message, causes)
		return nil
	}
	if likeCodes.MatchString(message) {
		return explainCodes(p, args)
	}
	d, err := serverlog.ReadMessage(ctx, message)
	if err == nil {
		p.Diagnosis("", d)
	}
	return err
}

func explainCodes(p *ui.Printer, names []string) error {
	explanations := make([]finding.Explanation, len(names))
	for i, name := range names {
		code, err := parseCode(name)
		if err != nil {
			return usageErrorf("%v", err)
		}
		explanations[i], _ = finding.Explain(code)
	}
	p.Explanations(explanations)
	return nil
}

func parseCode(name string) (finding.Code, error) {
	code, ok := finding.ParseCode(name)
	if !ok {
		return "", fmt.Errorf("unknown code %q%s", name, similar.Question(finding.SimilarCodes(name), "; kafsck explain lists them"))
	}
	return code, nil
}

func codeNames() []string {
	var names []string
	for _, e := range finding.Explanations() {
		names = append(names, string(e.Code)+"\t"+e.Title)
	}
	return names
}
