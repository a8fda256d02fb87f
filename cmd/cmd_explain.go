package cmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/text/similar"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/inspect/serverlog"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/explainview"
)

func newExplainCommand(global *globalOptions) *cobra.Command {
	c := command{
		use:   "explain [flags] [CODE... | EXCEPTION | MESSAGE | FILE...]",
		short: "Explain a broker's error message, or a finding's code",
		long: `Read a broker's log, and show the error that caused a failure, the partition or
file concerned, and the command to run next. FILE is a server.log, a folder of
logs, or - for standard input. The log may be plain text or JSON, may be
compressed, and may come from docker logs, kubectl logs or journalctl. If you
pipe a log into kafsck, you need no argument. If the broker failed several
times, kafsck explains the latest failure.

You can also paste a MESSAGE from the log, or name an EXCEPTION.

For the CODE of a finding, such as batch-crc-mismatch, explain what it means,
what causes it, what the broker does about it, when it is not a problem, and
what to do next. Without arguments, list all codes.`,
		examples: `
  kafsck explain
  kafsck explain batch-crc-mismatch
  kafsck explain CorruptRecordException
  kafsck explain 'No readable meta.properties files found.'
  kafsck explain --format json | jq -r .code`,
		paths: pathRules{none: true}, // the arguments aren't opened as Kafka's data, and arrive in p.Paths
		run: func(ctx context.Context, _ *store.Store, p *ui.Printer) error {
			switch args := p.Paths; {
			case len(args) == 0:
				explainPipeOrList(ctx, p, global.streams.In)
			case slices.Contains(finding.Codes, finding.Code(args[0])):
				return explainCodes(p, args)
			case namesFile(args):
				for _, path := range args {
					p.ReportIfError(explainLogs(ctx, p, path, global.streams.In))
				}
			default:
				return explainMessage(ctx, p, args)
			}
			return nil
		},
	}.build(global)
	c.ValidArgsFunction = func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		codes, _ := completeCode(c, args, typed)
		return codes, cobra.ShellCompDirectiveDefault // files, if no code fits
	}
	return c
}

var (
	// likeFile matches one word that has a path separator or the extension of a log, such as logs/server.log.
	likeFile = regexp.MustCompile(`^\S*([/\\]|\.(log|txt|json|out)\b)\S*$`)
	// likeCodes matches one lowercase word, or several if the first has a hyphen, such as "batch-crc offset-gap".
	likeCodes = regexp.MustCompile(`^[a-z]*(-[-a-z]*( [-a-z]+)*)?$`)
)

// namesFile reports whether the arguments are files instead of a pasted message. A single word that looks like
// a path counts even if it doesn't exist, so that the user learns that the file is missing.
func namesFile(args []string) bool {
	_, err := os.Stat(args[0])
	looksLikePath := len(args) == 1 && likeFile.MatchString(args[0]) && !strings.Contains(args[0], "Exception")
	return err == nil || args[0] == packed.Stdin || looksLikePath
}

// pipePatience is how long explain without arguments waits for input on a pipe. A script
// that only wants the list of codes may have inherited a pipe that stays open and empty.
const pipePatience = 3 * time.Second

// explainPipeOrList explains the log on standard input. If there is none, it lists the codes.
func explainPipeOrList(ctx context.Context, p *ui.Printer, stdin io.Reader) {
	if stdin != nil && !isDevice(stdin) {
		in := bufio.NewReader(stdin)
		hasText := make(chan bool, 1)
		go func() {
			_, err := in.Peek(1)
			hasText <- err == nil
		}()
		select {
		case <-ctx.Done():
			return
		case <-time.After(pipePatience):
			p.Note("nothing arrived on standard input; to wait for it, run kafsck explain -")
		case piped := <-hasText:
			if piped {
				p.ReportIfError(explainLogs(ctx, p, packed.Stdin, in))
				return
			}
		}
	}
	explainview.ExplanationList(p, finding.Explanations())
}

// isDevice reports whether a stream is a terminal or the null device.
func isDevice(r io.Reader) bool {
	file, ok := r.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err != nil || info.Mode()&os.ModeCharDevice != 0
}

// explainLogs explains the failure in a broker's log file. For a folder, it explains each log in which it
// recognizes the cause of a failure. One log may consist of several files.
func explainLogs(ctx context.Context, p *ui.Printer, path string, stdin io.Reader) error {
	logs, err := serverlog.Logs(ctx, path)
	if err != nil {
		return err
	}
	noCause := &serverlog.Diagnosis{} // counts the lines of the logs that show no cause
	shown := false
	for _, files := range logs {
		d, err := serverlog.ReadFiles(ctx, files, stdin)
		switch {
		case err != nil:
			return err
		case len(d.Causes) == 0:
			noCause.Lines += d.Lines
			continue
		case shown && p.Format == ui.Text:
			p.Line("")
		}
		explainview.Diagnosis(p, path, d)
		shown = true
	}
	if !shown {
		explainview.Diagnosis(p, path, noCause)
	}
	return nil
}

// explainMessage explains arguments that are neither a known code nor files: the name of an exception, or a message
// that was pasted from a log.
func explainMessage(ctx context.Context, p *ui.Printer, args []string) error {
	message := strings.Join(args, " ")
	// The name of an exception alone doesn't show the cause, so list all known causes of that exception.
	if causes := serverlog.Candidates(message); causes != nil {
		explainview.Candidates(p, message, causes)
		return nil
	}
	if likeCodes.MatchString(message) { // probably a misspelled code, for which explainCodes suggests the right one
		return explainCodes(p, args)
	}
	d, err := serverlog.ReadMessage(ctx, message)
	if err == nil {
		explainview.Diagnosis(p, "", d)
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
	explainview.Explanations(p, explanations)
	return nil
}

func parseCode(name string) (finding.Code, error) {
	code, ok := finding.ParseCode(name)
	if !ok {
		return "", fmt.Errorf("unknown code %q%s", name, similar.Question(finding.SimilarCodes(name), "; to list all codes, run kafsck explain without arguments"))
	}
	return code, nil
}

// completeCode completes a finding code, and shows its title.
func completeCode(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	var names []string
	for _, e := range finding.Explanations() {
		names = append(names, string(e.Code)+"\t"+e.Title)
	}
	return words(names)(c, args, typed)
}
