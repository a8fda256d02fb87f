package pattern

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
)

// finder looks for the literals of one choice. bytes.Index can't ignore case, takes one literal at a time, and slows
// down tenfold if the literal's first byte is common, as a digit is. So a finder has two methods of its own: it jumps
// from one rare byte to the next, and samples the text if no byte turns out to be rare.
type finder struct {
	literals    []string // sorted; none begins with another
	ignoredBits byte

	// A sample is up to four adjacent bytes. If one is taken every stride bytes, each occurrence of a literal includes a
	// whole sample.
	stride     int
	sampleMask uint32 // selects the bytes of a sample in a little-endian word
	// places has bit i set for the hash of a sample if a literal has that sample at its byte i.
	places [1 << hashBits]uint16
}

const (
	hashBits      = 12
	longestStride = 16 // the bits in an element of places
	wordSize      = 4
)

func newFinder(c choice, ignoredBits byte) *finder {
	f := &finder{ignoredBits: ignoredBits}
	for _, literal := range c {
		if n := len(f.literals); n == 0 || !strings.HasPrefix(literal, f.literals[n-1]) {
			f.literals = append(f.literals, literal)
		}
	}
	// Longer samples match less often by chance, but leave a shorter stride.
	shortest := c.shortest()
	sampleSize := min((shortest+1)/2, wordSize)
	f.stride = min(shortest-sampleSize+1, longestStride)
	f.sampleMask = 1<<(8*sampleSize) - 1
	for _, literal := range f.literals {
		for place := range f.stride {
			f.places[hash(wordOf([]byte(literal[place:]))&f.sampleMask)] |= 1 << place
		}
	}
	return f
}

// wordOf returns the first four bytes, or as many as there are.
func wordOf(b []byte) uint32 {
	var word [wordSize]byte
	copy(word[:], b)
	return binary.LittleEndian.Uint32(word[:])
}

func hash(sample uint32) uint32 { return sample * 0x9e3779b1 >> (32 - hashBits) }

// isIn reports whether a text contains one of the literals.
func (f *finder) isIn(text []byte) bool {
	const mostJumpedLiterals = 3 // each takes its own pass
	if len(f.literals) > mostJumpedLiterals {
		return f.sample(text)
	}
	for _, literal := range f.literals {
		if found, isDecided := f.jump(text, literal); !isDecided {
			return f.sample(text)
		} else if found {
			return true
		}
	}
	return false
}

// jump looks for a literal by going to each occurrence of one of its bytes, the anchor. After a short jump it tries the
// next byte as the anchor, so it soon settles on one that is rare in this text. It gives up once sampling would have
// been faster.
func (f *finder) jump(text []byte, literal string) (found, isDecided bool) {
	const (
		shortJump  = 256 // bytes
		jumpCost   = 24  // a jump takes about as long as this many samples
		trialShare = 8   // the search for a rare byte may take an eighth of the time of sampling
	)
	cost := jumpCost * f.stride * len(f.literals) // in bytes of sampling
	spent := -len(text) / trialShare
	anchor := 0
	for start := 0; start+len(literal) <= len(text); start++ {
		if spent > start {
			return false, false
		}
		spent += cost
		distance := f.distanceTo(literal[anchor], text[start+anchor:])
		start += distance
		if f.compare(literal, text[start:]) == 0 {
			return true, true
		}
		if distance < shortJump {
			anchor++
		}
		if anchor == len(literal) {
			anchor = 0
		}
	}
	return false, true
}

// distanceTo returns how many bytes at the start of a text certainly differ from b.
func (f *finder) distanceTo(b byte, text []byte) int {
	if f.ignoredBits != 0 {
		const window = 4096 // without a limit, each jump to the other case could search all the text for this one
		text = text[:min(len(text), window)]
		if i := bytes.IndexByte(text, b); i >= 0 {
			text = text[:i]
		}
	}
	if i := bytes.IndexByte(text, b&^f.ignoredBits); i >= 0 {
		return i
	}
	return len(text)
}

// sample looks for all literals at once.
func (f *finder) sample(text []byte) bool {
	for at := f.nextCandidate(text, 0); at < len(text); at = f.nextCandidate(text, at+f.stride) {
		places := f.places[hash((wordOf(text[at:])|f.ignoredWord())&f.sampleMask)]
		for ; places != 0; places &= places - 1 {
			if start := at - bits.TrailingZeros16(places); start >= 0 && f.isAtStart(text[start:]) {
				return true
			}
		}
	}
	return false
}

// nextCandidate skips the samples that no literal has, as far as whole words can be read. This is the hot loop of a
// search, and it is only fast in a function of its own, where all its variables stay in registers.
//
//go:noinline
func (f *finder) nextCandidate(text []byte, at int) int {
	ignored, mask, stride, places := f.ignoredWord(), f.sampleMask, f.stride, &f.places
	for ; at >= 0 && at <= len(text)-wordSize; at += stride {
		if places[hash((binary.LittleEndian.Uint32(text[at:at+wordSize:at+wordSize])|ignored)&mask)] != 0 {
			break
		}
	}
	return at
}

func (f *finder) ignoredWord() uint32 { return uint32(f.ignoredBits) * 0x01010101 }

// isAtStart reports whether a text begins with one of the literals.
func (f *finder) isAtStart(text []byte) bool {
	_, found := slices.BinarySearchFunc(f.literals, text, f.compare)
	return found
}

// compare orders a literal and the start of a text. It returns 0 if the text begins with the literal.
func (f *finder) compare(literal string, text []byte) int {
	for i := range len(literal) {
		if i == len(text) {
			return 1
		}
		if difference := int(literal[i]) - int(text[i]|f.ignoredBits); difference != 0 {
			return difference
		}
	}
	return 0
}
