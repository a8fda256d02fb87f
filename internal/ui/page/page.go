package page

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"html/template"
	"io"
	"sync"
)

// This file assembles kafsck's HTML pages.

// MaxBytes is the maximum size of the page that draws a segment's log and index.
const MaxBytes = 500_000

//go:embed web
var web embed.FS

// document is a kind of page: a template, its style and its script.
type document struct {
	template func() *template.Template // parsed on first use, not at every start
	style    template.CSS
	script   template.JS
	// policy is the content security policy. It allows only this style and script, because a page shows text from
	// the checked files, which may be hostile.
	policy string
}

// newDocument combines parts from the folder web into a document. body names its .html and .css files.
func newDocument(body string, scripts ...string) *document {
	style, script := join("base.css", body+".css"), join(scripts...)
	d := &document{
		template: sync.OnceValue(func() *template.Template {
			return template.Must(template.New(body+".html").Funcs(functions).ParseFS(web, "web/"+body+".html", "web/parts.html"))
		}),
		style:  template.CSS(style),
		script: template.JS(script),
	}
	d.policy = "default-src 'none'; style-src " + hash(style) + "; script-src " + hash(script) + "; base-uri 'none'; form-action 'none'"
	return d
}

func join(names ...string) string {
	var all bytes.Buffer
	for _, name := range names {
		part, err := web.ReadFile("web/" + name)
		if err != nil {
			panic(err) // the files are embedded in the program
		}
		all.Write(part)
	}
	return all.String()
}

// hash returns the identifier of an inline style or script in a content security
// policy.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// frame is the common part of every page; Page is its content.
type frame struct {
	Policy  string
	Style   template.CSS
	Script  template.JS
	Version string // of kafsck
	Page    any
}

func (d *document) write(w io.Writer, version string, content any) error {
	return d.template().Execute(w, frame{Policy: d.policy, Style: d.style, Script: d.script, Version: version, Page: content})
}
