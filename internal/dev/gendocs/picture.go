package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

//go:generate go run . -picture ../../../docs/status.svg

// Sizes in the picture, in pixels. Each text is stretched to its number of columns, so
// that columns are aligned in every font.
const (
	columnWidth = 8.4
	lineHeight  = 20
	margin      = 16
)

// pictureHead has the colours for light and dark pages. The classes are the numbers of
// the colours that kafsck prints.
const pictureHead = `<!-- Generated from the output of kafsck: go generate ./internal/dev/gendocs -->
<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" width="%[1]d" height="%[2]d" role="img" aria-label="Output of kafsck status">
<style>
rect { fill: #f6f8fa; stroke: #d1d9e0 }
text { fill: #1f2328; font: 14px ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre }
.c1, .c31, .c32, .c33 { font-weight: bold }
.c31 { fill: #c1121f } .c32 { fill: #116329 } .c33 { fill: #7d4e00 }
@media (prefers-color-scheme: dark) {
  rect { fill: #151b23; stroke: #3d444d }
  text { fill: #e6edf3 }
  .c31 { fill: #ff7b72 } .c32 { fill: #56d364 } .c33 { fill: #e3b341 }
}
</style>
<rect x="0.5" y="0.5" width="%d" height="%d" rx="8"/>
`

// statusPicture returns the README's picture: what kafsck status prints after a bad day.
func statusPicture(ctx context.Context) ([]byte, error) {
	dir, err := os.MkdirTemp("", "kafsck-picture-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := badDay(dir); err != nil {
		return nil, err
	}
	data := filepath.Join(dir, "kraft", "a", "clean", "n2")
	var out, notes bytes.Buffer
	code := cmd.Run(ctx, []string{"status", "--color", "always", data}, cmd.Streams{In: bytes.NewReader(nil), Out: &out, Err: &notes})
	if code != 3 || notes.Len() > 0 {
		return nil, fmt.Errorf("kafsck status: exit %d: %s", code, notes.Bytes())
	}
	// The topics of the fixture get names that explain themselves and are as long.
	const shown = "/var/lib/kafka/data"
	names := strings.NewReplacer(data, shown, "single-", "orders-", "three-", "carts-")
	return drawTerminal("$ kafsck status " + shown + "\n" + names.Replace(out.String())), nil
}

// badDay unpacks the log dir of broker 2 of 3 and damages it as a power cut and a person
// in a hurry do.
func badDay(dir string) error {
	if err := fixture.StateTo(dir, "kraft", "a/clean/n2"); err != nil {
		return err
	}
	data := filepath.Join(dir, "kraft", "a", "clean", "n2")
	// The only copy of a partition has a wrong checksum. Its segments are those of a
	// larger partition, with more to lose.
	single, many := filepath.Join(data, "single-1"), filepath.Join(dir, "many-0")
	if err := fixture.CopyTo(many, "kafka-4.4.0/closed/many-0"); err != nil {
		return err
	}
	damaged := filepath.Join(many, "00000000000000000900.log")
	log, err := os.ReadFile(damaged)
	if err != nil {
		return err
	}
	log[3000] ^= 1
	lastWrite := time.Date(2026, 12, 19, 2, 47, 0, 0, time.UTC)
	return errors.Join(
		os.WriteFile(damaged, log, 0o600),
		os.Chtimes(damaged, lastWrite, lastWrite),
		os.Rename(filepath.Join(single, "partition.metadata"), filepath.Join(many, "partition.metadata")),
		os.RemoveAll(single),
		os.Rename(many, single),
		// A segment of another partition was deleted, and nothing was stopped cleanly.
		os.Remove(filepath.Join(data, "three-0", "00000000000000000125.log")),
		os.Remove(filepath.Join(data, ".kafka_cleanshutdown")),
	)
}

// drawTerminal draws lines with SGR colours as SVG.
func drawTerminal(output string) []byte {
	coloured := regexp.MustCompile("\x1b\\[(\\d+)m([^\x1b]*)\x1b\\[0m")
	lines := strings.Split(strings.TrimSuffix(output, "\n"), "\n")
	columns := 0
	var body bytes.Buffer
	for i, line := range lines {
		length := utf8.RuneCountInString(coloured.ReplaceAllString(line, "$2"))
		columns = max(columns, length)
		if length > 0 {
			fmt.Fprintf(&body, `<text x="%d" y="%d" textLength="%.1f" lengthAdjust="spacingAndGlyphs">%s</text>`+"\n",
				margin, margin+(i+1)*lineHeight-6, float64(length)*columnWidth,
				coloured.ReplaceAllString(html.EscapeString(line), `<tspan class="c$1">$2</tspan>`))
		}
	}
	width, height := 2*margin+int(float64(columns)*columnWidth), 2*margin+len(lines)*lineHeight
	return append(fmt.Appendf(nil, pictureHead, width, height, width-1, height-1), body.String()+"</svg>\n"...)
}
