package recordbatch

import (
	"hash/crc32"
	"sync"
)

// polynomial is one of the two checksums of Kafka's formats, with tables that
// allow computing with checksums instead of bytes. After damage, the search for
// the next intact batch uses it to verify many overlapping candidates without
// reading all the bytes of each.
//
// A CRC is the remainder of a polynomial over GF(2). The CRC of two adjacent
// ranges can therefore be computed from their CRCs: the first, times x^8 for
// each byte of the second, plus the second. In the same way the CRC of the
// second range follows from the CRCs of the first and of both.
//
// Polynomials are reversed, as in hash/crc32: bit 31 is x^0.
type polynomial struct {
	table    *crc32.Table
	reversed uint32 // the generator polynomial, such as crc32.Castagnoli
	// powers()[k][d] is x^(8·d·256^k), the factor for d·256^k bytes. For example,
	// a shift by 0x0305 bytes multiplies by the entries [0][5] and [1][3].
	powers func() *[4][256]uint32
}

var (
	crc32C    = newPolynomial(castagnoli, crc32.Castagnoli)
	crc32IEEE = newPolynomial(crc32.IEEETable, crc32.IEEE)
)

func newPolynomial(table *crc32.Table, reversed uint32) *polynomial {
	p := &polynomial{table: table, reversed: reversed}
	p.powers = sync.OnceValue(func() *[4][256]uint32 {
		powers := new([4][256]uint32)
		unit := uint32(1) << (31 - 8) // x^8, the factor for one byte
		for k := range powers {
			power := uint32(1) << 31
			for d := range powers[k] {
				powers[k][d] = power
				power = p.times(power, unit)
			}
			unit = power
		}
		return powers
	})
	return p
}

// checksumRuleOf returns the polynomial that the format uses, and the first byte of
// an entry that the checksum covers.
func checksumRuleOf(magic int8) (p *polynomial, start int64) {
	if magic < 2 {
		return crc32IEEE, legacyCRCStart
	}
	return crc32C, crcStart
}

// times multiplies two polynomials. It has no branches that depend on their
// bits.
func (p *polynomial) times(a, b uint32) uint32 {
	product := uint32(0)
	for range 32 {
		product ^= b & -(a >> 31)
		a <<= 1
		b = b>>1 ^ p.reversed&-(b&1)
	}
	return product
}

// shift multiplies crc by x^8 for each of n bytes; n is less than 2^32.
func (p *polynomial) shift(crc uint32, n int64) uint32 {
	powers := p.powers()
	for k := 0; n > 0; k++ {
		if d := n & 0xff; d != 0 {
			crc = p.times(powers[k][d], crc)
		}
		n >>= 8
	}
	return crc
}

// zeros extends crc as if n zero bytes had been appended to its input.
func (p *polynomial) zeros(crc uint32, n int64) uint32 { return ^p.shift(^crc, n) }
