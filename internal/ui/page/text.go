package page

import (
	"html/template"
	"strconv"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
)

// functions format values in the HTML templates of the pages. "visible" escapes control characters and invisible ones
// in untrusted text, and adds no quotation marks.
var functions = template.FuncMap{
	"bytes":   text.Size,
	"number":  text.Number[int64],
	"mean":    func(f float64) string { return strconv.FormatFloat(f, 'f', 1, 64) },
	"visible": text.Quote,
	"time":    func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000 UTC") },
}
