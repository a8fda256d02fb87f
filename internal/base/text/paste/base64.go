package paste

import (
	"encoding/base64"
	"strings"
)

// decodeBase64 decodes the standard and the URL alphabet, with or without padding. The text may go on after padding,
// as when each batch was encoded by itself.
func decodeBase64(lines []line) ([]byte, error) {
	const (
		alphabet   = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
		incomplete = "has base64 that ends inside a byte, so a character is missing there or before"
	)
	var d base64Decoder
	for _, l := range lines {
		for _, word := range splitAt(l.text, " \"'`,;") {
			if mayBeProse(word) && d.endsWithBatch() {
				d.flush()
				return d.data, l.errorf("has %.20q after the end of a batch", word)
			}
			for _, c := range fromURLAlphabet.Replace(word) {
				switch {
				case strings.ContainsRune(alphabet, c):
					d.pending = append(d.pending, byte(c))
				case c != '=':
					d.flush()
					return d.data, l.errorf("has %q, which isn't base64", c)
				case !d.flush():
					return d.data, l.errorf(incomplete)
				}
			}
		}
	}
	if !d.flush() {
		return d.data, lines[len(lines)-1].errorf(incomplete)
	}
	return d.data, nil
}

var fromURLAlphabet = strings.NewReplacer("-", "+", "_", "/")

// mayBeProse reports whether a word after a whole batch is text, although "Thanks" is valid base64 too. A further batch
// would begin with the zeros of its offset, which are the letter A, and damaged bytes would fill their line.
func mayBeProse(word string) bool {
	const longestWord = 30
	beginsBatch := strings.HasPrefix(word, "AA") || word == "A"
	isPadding := word[0] == '='
	return len(word) <= longestWord && !beginsBatch && !isPadding
}

// base64Decoder collects characters, and follows the lengths of the batches in the result.
type base64Decoder struct {
	data    []byte
	pending []byte // characters that aren't decoded yet
	ends    batchEnds
}

// flush decodes the pending characters. It fails if a single one is left over, which is less than a byte.
func (d *base64Decoder) flush() (ok bool) {
	var err error
	d.data, err = base64.RawStdEncoding.AppendDecode(d.data, d.pending)
	d.pending = d.pending[:0]
	return err == nil
}

// endsWithBatch reports whether the characters so far end exactly where a batch ends.
func (d *base64Decoder) endsWithBatch() bool {
	whole := len(d.pending) &^ 3                                              // the next characters may complete the last group of four
	d.data, _ = base64.RawStdEncoding.AppendDecode(d.data, d.pending[:whole]) // all characters were checked
	d.pending = append(d.pending[:0], d.pending[whole:]...)
	return d.ends.isAtEnd(d.data, base64.RawStdEncoding.DecodedLen(len(d.pending)))
}
