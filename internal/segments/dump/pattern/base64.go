package pattern

import (
	"encoding/base64"
	"slices"
	"strings"
)

// This file tells from raw bytes whether a pattern can match all of their base64 text, so that few of them must be encoded.

// base64Match is what is known about the bytes whose base64 text a pattern matches as a whole.
type base64Match struct {
	isPossible bool
	bytes      *finder // for all such bytes; nil if they are unknown
}

// base64MatchOf takes what is known about all matches of a pattern. For example, order-\d+ and timeout are no base64 text,
// because of a character and of the length, while \b4711\b is the base64 text of the bytes e3 bd 75.
func (a analysis) base64MatchOf(matches literals) base64Match {
	if matches.exact == nil {
		lacksBase64 := func(c choice) bool { return !slices.ContainsFunc(c, mayBePartOfBase64) }
		return base64Match{isPossible: !slices.ContainsFunc(matches.contained, lacksBase64)}
	}
	var decoded []string
	for _, literal := range matches.exact {
		if bytes, err := base64.StdEncoding.DecodeString(literal); err == nil && len(bytes) > 0 {
			decoded = append(decoded, string(bytes))
		}
	}
	if decoded == nil || a.ignoredBits != 0 { // in another case, a literal stands for other bytes
		return base64Match{isPossible: decoded != nil}
	}
	return base64Match{isPossible: true, bytes: newFinder(newChoice(decoded), 0)}
}

func mayBePartOfBase64(literal string) bool {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="
	return strings.Trim(literal, alphabet) == ""
}

// MayMatchBase64In returns false only if MatchWhole is false for the base64 text of every part of data that isn't empty.
func (p *Pattern) MayMatchBase64In(data []byte) bool {
	return p.base64.isPossible && (p.base64.bytes == nil || p.base64.bytes.isIn(data))
}
