package damage

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/sanity"
)

// codesByFile has the codes of findings. A segment's file is known by its offset and its
// extension, whatever else is in its name.
type codesByFile map[string][]sanity.Code

var segmentFileName = regexp.MustCompile(`(\d{20}).*?(\.log|\.index|\.timeindex|\.txnindex)(\.gz)?$`)

func (c codesByFile) add(path string, code sanity.Code) {
	file := filepath.Base(path)
	if match := segmentFileName.FindStringSubmatch(file); match != nil {
		file = match[1] + match[2]
	}
	if !slices.Contains(c[file], code) {
		c[file] = append(c[file], code)
	}
}

// reported is what one command said.
type reported struct {
	exit             int
	errors, warnings codesByFile
	stderr           string
}

func newReported() reported { return reported{errors: codesByFile{}, warnings: codesByFile{}} }

func (o reported) add(path string, code sanity.Code, severity string) {
	switch severity {
	case "error":
		o.errors.add(path, code)
	case "warning":
		o.warnings.add(path, code)
	}
}

// passes reports whether the command neither found an error nor left anything out.
func (o reported) passes() bool {
	return o.exit == 0 && len(o.errors) == 0 && !strings.Contains(o.stderr, "not checked")
}

func (o reported) String() string {
	return fmt.Sprintf("exit %d, errors %v, warnings %v %.300s", o.exit, o.errors, o.warnings, o.stderr)
}

func runForFindings(t *testing.T, line string, paths ...string) (o reported, stdout []byte) {
	var out, notes bytes.Buffer
	o = newReported()
	o.exit = cmd.Run(t.Context(), append(strings.Fields(line), paths...), cmd.Streams{Out: &out, Err: &notes})
	o.stderr = notes.String()
	for object := range bytes.Lines(out.Bytes()) {
		if !bytes.HasPrefix(object, []byte(`{"type":"finding"`)) {
			continue
		}
		var f struct {
			Code           sanity.Code
			Severity, File string
		}
		filetest.Must(t, json.Unmarshal(object, &f))
		o.add(f.File, f.Code, f.Severity)
	}
	return o, out.Bytes()
}

// check calls the Go API.
func check(t *testing.T, paths []string, depth sanity.Depth) (reported, sanity.Summary) {
	o := newReported()
	summary, _ := sanity.CheckPaths(t.Context(), paths, sanity.Options{Depth: depth}, func(f *sanity.Finding) error {
		o.add(f.File, f.Code, f.Severity.String())
		return nil
	}) // the summary isn't healthy after an error
	return o, summary
}
