package serverlog

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
)

// An excerpt of server.log from a mail, a chat or a ticket often has wrapped or joined lines, and changed quotes. This
// file undoes that, so that Kafka's messages can still be recognised.

// longestPaste limits the input that is read again as a paste.
const longestPaste = 16 << 10

// paste keeps the input while it is short enough to be an excerpt that somebody asks about.
type paste struct {
	text    []byte
	tooLong bool
}

func (p *paste) Write(data []byte) (int, error) {
	p.tooLong = p.tooLong || len(p.text)+len(data) > longestPaste
	if !p.tooLong {
		p.text = append(p.text, data...)
	}
	return len(data), nil
}

// conclude returns the diagnosis. If the input is a short excerpt whose root cause wasn't recognised, it reads the
// text three more times: as it is, with its wrapped lines joined by a space, and with them joined directly. The most
// specific result wins. Unlike the first reading, these consider all INFO messages (history.pasted).
func (h *history) conclude(ctx context.Context) (*Diagnosis, error) {
	best := h.diagnosis()
	// A text with a startup is no excerpt.
	wholeLog := h.run > 0 || h.isUp()
	if h.paste.tooLong || wholeLog || best.hasRootCause() {
		return best, nil
	}
	for _, text := range [][]byte{h.paste.text, joinWrapped(h.paste.text, " "), joinWrapped(h.paste.text, "")} {
		again := history{pasted: true}
		if err := again.read(ctx, h.source, bytes.NewReader(text)); err != nil {
			return nil, err
		}
		if d := again.diagnosis(); d.saysMoreThan(best) {
			best.Causes = d.Causes
		}
	}
	return best, nil
}

// hasRootCause reports whether the first cause comes from a line that names an exception, and says why something
// failed, and not only what failed.
func (d *Diagnosis) hasRootCause() bool {
	return len(d.Causes) > 0 && d.Causes[0].saysWhy() && isCauseLine([]byte(d.Causes[0].Message))
}

// saysMoreThan reports whether the first cause of d is a known message, and more specific than the first cause of
// other.
func (d *Diagnosis) saysMoreThan(other *Diagnosis) bool {
	if len(d.Causes) == 0 || d.Causes[0].Kind == Unknown {
		return false
	}
	if len(other.Causes) == 0 || other.Causes[0].Kind == Unknown {
		return true
	}
	return d.Causes[0].outweighs(other.Causes[0].Reason)
}

// lineBreak matches a line break with the blanks around it, and the ">" marks of a quoted mail.
var lineBreak = regexp.MustCompile(`[ \t\r]*\n[> \t]*`)

// beginsCause matches a line that begins with an exception. Such lines aren't joined, because their order shows
// which exception is the innermost.
var beginsCause = regexp.MustCompile(`^(?:Caused by: )?` + exceptionName.String())

// joinWrapped joins each line that begins neither an entry nor an exception to the line before it. The separator
// is " " to undo a mail's wrapping, which replaces a space, and "" for a console, which wraps anywhere.
func joinWrapped(text []byte, separator string) (joined []byte) {
	for _, line := range lineBreak.Split(string(text), -1) {
		l, _ := levelOf([]byte(line + " ")) // a level such as ERROR is only recognised if something follows it
		if l == levelNone && !beginsCause.MatchString(line) {
			joined = append(joined, separator...)
		} else if joined != nil {
			joined = append(joined, '\n')
		}
		joined = append(joined, line...)
	}
	return joined
}

var (
	joinedEntry = regexp.MustCompile(` (\[20[-\d]+ [\d:,.]+\] [A-Z]{4,5} )`)
	joinedCause = regexp.MustCompile(`(\w\)|\]| more)(?: +|\\n|#012)(Caused by: )`)
)

// restoreLineBreaks separates the entries and the causes of a paste that has lost its line breaks.
func restoreLineBreaks(line []byte) []byte {
	if bytes.Count(line, []byte("[20")) > 1 {
		line = joinedEntry.ReplaceAll(line, []byte("\n$1"))
	}
	if has(line, "Caused by: ") {
		line = joinedCause.ReplaceAll(line, []byte("$1\n$2"))
	}
	return line
}

// fancyCharacters are what chats, tickets and web pages make of Kafka's text.
var fancyCharacters = []struct{ fancy, plain string }{
	{"’", "'"}, {"‘", "'"}, {"&#39;", "'"}, {"\u00a0", " "}, {"&gt;", ">"},
}

// colorCode matches what a terminal takes for a color or for erasing the line, as docker compose logs prints it.
var colorCode = regexp.MustCompile(`\x1b\[[0-9;]*[mK]`)

// manyZeros matches a run of zero bytes, as in a message that quotes a file whose content a crash has lost.
var manyZeros = regexp.MustCompile(`\x00{8,}`)

// plainCharacters removes from a line what isn't Kafka's text, or would hide it.
func plainCharacters(line []byte) []byte {
	if has(line, "\x1b") {
		line = colorCode.ReplaceAll(line, nil)
	}
	if has(line, "\x00") {
		line = manyZeros.ReplaceAllFunc(line, func(zeros []byte) []byte { return fmt.Appendf(nil, "<%d zero bytes>", len(zeros)) })
	}
	for _, c := range fancyCharacters {
		if has(line, c.fancy) {
			line = bytes.ReplaceAll(line, []byte(c.fancy), []byte(c.plain))
		}
	}
	return line
}
