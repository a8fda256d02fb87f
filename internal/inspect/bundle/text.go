package bundle

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
)

// An error message about a damaged file can quote its bytes, as text or as a huge number, and those bytes
// may be record data. This file removes such quotations before a message goes into a support bundle.

const leftOut = "<left out>"

var (
	// doubleQuoted matches from the first quote to the last one, since the quoted
	// text may contain quotes. An apostrophe within a word begins no quotation.
	doubleQuoted = regexp.MustCompile(`(?s)".*"`)
	singleQuoted = regexp.MustCompile(`(?s)(^|[^\pL\pN])'.*'`)
	// wholeLine matches errors of Kafka's readers of text files, which repeat a
	// line without quotes.
	wholeLine = regexp.MustCompile(`(?s)(Malformed line in ).*`)
)

// withoutQuotations returns a message without its quotations from a file.
func withoutQuotations(s string) string {
	s = wholeLine.ReplaceAllString(s, "${1}"+leftOut)
	if strings.ContainsRune(s, '"') {
		s = doubleQuoted.ReplaceAllString(s, leftOut)
	}
	if strings.ContainsRune(s, '\'') {
		s = singleQuoted.ReplaceAllString(s, "${1}"+leftOut)
	}
	return bigNumber.ReplaceAllStringFunc(s, func(digits string) string {
		if n, err := strconv.ParseInt(digits, 10, 64); err != nil || !plausible(n) {
			return leftOut
		}
		return digits
	})
}

var bigNumber = regexp.MustCompile(`-?[0-9]{10,}`)

// plausible reports whether n is plausible as an offset, time or id. Other values may
// be record data in place of a number: eight bytes of text, read as an int64, are above 2^56 or
// negative.
func plausible(n int64) bool { return n > -1<<31 && n < 1<<56 }

// Number returns x if it is plausible, or −1 for "unknown".
func (*namer) Number(x int64) int64 {
	if plausible(x) {
		return x
	}
	return -1
}

// plausible32 is like plausible, for a field of four bytes, such as a leader epoch or a record count. Four
// bytes of printable text, read as an int32, are at least 0x20202020, which is above 2^29, or negative.
func plausible32(n int32) bool { return n >= -1 && n < 1<<29 }

// finding returns f as shown in the bundle.
func (n *namer) finding(f *finding.Finding) *finding.Finding {
	shown := *f
	shown.File = n.Path(f.File)
	shown.Offset, shown.LastOffset = n.Number(f.Offset), n.Number(f.LastOffset)
	shown.Message, shown.Broker = n.Text(f.Message), n.Text(f.Broker)
	shown.Detail.Topic, shown.Detail.Exception = n.Text(f.Detail.Topic), n.Text(f.Detail.Exception)
	shown.Detail.Evidence = nil
	for _, c := range f.Detail.Evidence {
		shown.Detail.Evidence = append(shown.Detail.Evidence, finding.Claim{File: n.Path(c.File), Says: n.Text(c.Says), LastOffset: n.Number(c.LastOffset)})
	}
	// Values from a damaged file may be part of a payload.
	for _, v := range []**int64{&shown.Detail.EntryOffset, &shown.Detail.EntryTimestamp, &shown.Detail.ProducerID, &shown.Detail.LogStart} {
		if *v != nil && !plausible(**v) {
			*v = nil
		}
	}
	return &shown
}
