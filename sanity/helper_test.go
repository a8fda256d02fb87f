package sanity

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// result is everything that a check returns.
type result struct {
	findings []*finding.Finding
	summary  Summary
}

// loud returns the findings above info.
func (r *result) loud() []*finding.Finding {
	var loud []*finding.Finding
	for _, f := range r.findings {
		if f.Severity > finding.Info {
			loud = append(loud, f)
		}
	}
	return loud
}

func (r *result) String() string {
	var b strings.Builder
	for _, f := range r.findings {
		b.Write(f.AppendJSON(nil))
		b.WriteByte('\n')
	}
	return b.String()
}

func check(t testing.TB, o Options, paths ...string) *result {
	t.Helper()
	return checkWithin(context.Background(), t, o, paths...)
}

// tight returns the context of a run that may decompress almost nothing beyond
// the usual ratio.
func tight() context.Context {
	limits := budget.Default
	limits.Ratio, limits.Spare = 10, 256<<10
	return budget.With(context.Background(), limits)
}

func checkWithin(ctx context.Context, t testing.TB, o Options, paths ...string) *result {
	t.Helper()
	targets := resolve(t, paths...)
	r := new(result)
	var err error
	r.summary, err = checkTargets(ctx, targets, o, func(f *finding.Finding) error {
		r.findings = append(r.findings, f)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	var counted Summary
	for _, f := range r.findings {
		counted.Count(f)
		if _, known := finding.ParseCode(string(f.Code)); f.Message == "" || f.File == "" || !known {
			t.Errorf("an incomplete finding: %s", f.AppendJSON(nil))
		}
	}
	s := r.summary
	if counted.Errors != s.Errors || counted.Warnings != s.Warnings || counted.Infos != s.Infos || counted.Unchecked != s.Unchecked {
		t.Errorf("the summary counts %+v, the findings are %+v", s, counted)
	}
	return r
}

// throughDisk returns the options of the store for a check whose files are opened or read as disk says.
func throughDisk(o Options, disk logdir.FSOptions) store.Options {
	options := o.forStore()
	options.FSOptions = disk
	return options
}

func checkTargets(ctx context.Context, targets []*logdir.Target, o Options, emit func(*Finding) error) (Summary, error) {
	return checkThrough(ctx, logdir.FSOptions{}, targets, o, emit)
}

func checkThrough(ctx context.Context, disk logdir.FSOptions, targets []*logdir.Target, o Options, emit func(*Finding) error) (Summary, error) {
	return In(store.Of(ctx, targets, throughDisk(o, disk))).Check(ctx, o, emit)
}

func resolve(t testing.TB, paths ...string) []*logdir.Target {
	t.Helper()
	var targets []*logdir.Target
	for _, path := range paths {
		target, err := logdir.Disk.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		targets = append(targets, target)
	}
	return targets
}

// codes counts findings by code.
func codes(findings []*finding.Finding) string {
	n := map[finding.Code]int{}
	var order []finding.Code
	for _, f := range findings {
		if n[f.Code]++; n[f.Code] == 1 {
			order = append(order, f.Code)
		}
	}
	var all []string
	for _, c := range order {
		all = append(all, fmt.Sprintf("%s×%d", c, n[c]))
	}
	return strings.Join(all, " ")
}

// told returns a disk that calls f for each read.
func told(f func(n int)) logdir.FSOptions {
	return logdir.FSOptions{Reading: func(r io.ReaderAt) io.ReaderAt { return toldReader{r, f} }}
}

type toldReader struct {
	io.ReaderAt
	f func(n int)
}

func (t toldReader) ReadAt(b []byte, position int64) (int, error) {
	n, err := t.ReaderAt.ReadAt(b, position)
	t.f(n)
	return n, err
}
