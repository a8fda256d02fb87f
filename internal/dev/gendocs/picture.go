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
	"unicode"
	"unicode/utf8"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

//go:generate go run . -picture ../../../docs/sanity-check.svg

const pictureColumns = 80

// Sizes in the picture, in pixels. Each text is stretched to its number of columns, so
// that columns are aligned in every font.
const (
	columnWidth = 8.4
	lineHeight  = 20
	margin      = 16
)

// pictureHead has the colours for light and dark pages.
const pictureHead = `<!-- Generated from the output of kafsck: go generate ./internal/dev/gendocs -->
<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[2]d" width="%[1]d" height="%[2]d" role="img" aria-label="Output of kafsck sanity-check">
<style>
rect { fill: #f6f8fa; stroke: #d1d9e0 }
text { fill: #1f2328; font: 14px ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre }
.bold { font-weight: bold }
.red { fill: #c1121f } .green { fill: #116329 } .yellow { fill: #7d4e00 }
.blue { fill: #0550ae } .cyan { fill: #0b6b75 } .faint { fill: #59636e }
@media (prefers-color-scheme: dark) {
  rect { fill: #151b23; stroke: #3d444d }
  text { fill: #e6edf3 }
  .red { fill: #ff7b72 } .green { fill: #56d364 } .yellow { fill: #e3b341 }
  .blue { fill: #79c0ff } .cyan { fill: #56d4dd } .faint { fill: #9198a1 }
}
</style>
<rect x="0.5" y="0.5" width="%d" height="%d" rx="8"/>
`

// readmePicture returns the README's picture: what sanity-check prints for a copy of the example, at 80 columns.
func readmePicture(ctx context.Context) (svg []byte, err error) {
	dir, err := os.MkdirTemp("", "kafsck-picture-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(filepath.Join(dir, "data"), os.DirFS(filepath.Join(fixture.Root(), "example"))); err != nil {
		return nil, err
	}
	// The path must be the one that the picture shows, because its length decides where lines wrap.
	previous, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	if err := os.Chdir(dir); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.Chdir(previous)) }()

	var out bytes.Buffer
	screen := ui.Screen{Writer: &out, Columns: pictureColumns, Rows: 24}
	args := []string{"sanity-check", "--color", "always", "--progress", "never", "data/orders-0"}
	if code := cmd.Run(ctx, args, cmd.Streams{In: bytes.NewReader(nil), Out: screen, Err: screen}); code != outcome.Damage.ExitCode() {
		return nil, fmt.Errorf("kafsck sanity-check: exit %d: %s", code, &out)
	}
	return drawTerminal("$ kafsck sanity-check data/orders-0\n" + out.String())
}

// styleClasses has the classes of pictureHead for each style that the picture can show.
var styleClasses = map[paint.Style]string{
	paint.Bold:     "bold",
	paint.Faint:    "faint",
	paint.Red:      "red",
	paint.Green:    "green",
	paint.Yellow:   "yellow",
	paint.Blue:     "blue",
	paint.BoldRed:  "bold red",
	paint.BoldCyan: "bold cyan",
}

var painted = regexp.MustCompile("\x1b\\[([\\d;]+)m([^\x1b]*)\x1b\\[0m")

// drawTerminal draws painted lines as SVG. It refuses an escape sequence that it can't draw, because XML forbids them.
func drawTerminal(output string) ([]byte, error) {
	lines := strings.Split(strings.TrimSuffix(output, "\n"), "\n")
	var body bytes.Buffer
	for i, line := range lines {
		markup := painted.ReplaceAllStringFunc(html.EscapeString(line), drawPainted)
		length := utf8.RuneCountInString(painted.ReplaceAllString(line, "$2"))
		switch {
		case strings.ContainsFunc(markup, unicode.IsControl):
			return nil, fmt.Errorf("%q has a style or a character that the picture can't show", line)
		case length > pictureColumns:
			return nil, fmt.Errorf("%q is wider than the picture", line)
		case length > 0:
			fmt.Fprintf(&body, `<text x="%d" y="%d" textLength="%.1f" lengthAdjust="spacingAndGlyphs">%s</text>`+"\n",
				margin, margin+(i+1)*lineHeight-6, float64(length)*columnWidth, markup)
		}
	}
	width := 2*margin + int(pictureColumns*columnWidth)
	height := 2*margin + len(lines)*lineHeight
	return append(fmt.Appendf(nil, pictureHead, width, height, width-1, height-1), body.String()+"</svg>\n"...), nil
}

// drawPainted returns the markup for a match of painted, or the match itself if its style is unknown.
func drawPainted(match string) string {
	parts := painted.FindStringSubmatch(match)
	classes, known := styleClasses[paint.Style(parts[1])]
	if !known {
		return match
	}
	return fmt.Sprintf(`<tspan class="%s">%s</tspan>`, classes, parts[2])
}
