package recordbatch

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"runtime"
	"testing"

	"github.com/pierrec/lz4/v4"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
)

// zstdRLE returns a frame of n blocks of 128 KiB zeros, four bytes each.
func zstdRLE(window byte, n int) []byte {
	b := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, window}
	for i := range n {
		head := uint32(128<<10)<<3 | 1<<1
		if i == n-1 {
			head |= 1
		}
		b = append(b, byte(head), byte(head>>8), byte(head>>16), 0)
	}
	return b
}

// Payloads that expand far beyond the limit end at the limit. Neither the plain
// bytes nor the payload's claims decide how much memory is used.
func TestDecompressBombs(t *testing.T) {
	const limit = 48 << 20
	const mib = 1 << 20
	block := lz4Framed(make([]byte, 4*mib), lz4.ChecksumOption(false))
	header, blocks := block[:7], block[7:len(block)-4]
	raw := xerial(make([]byte, 512<<10), 512<<10)[xerialHeaderSize:]
	for _, bomb := range []struct {
		name    string
		codec   Codec
		payload []byte
		memory  uint64
	}{
		{"gzip members", CodecGzip, bytes.Repeat(gzipped(make([]byte, 8*mib)), 128), 1 * mib},
		{"snappy blocks", CodecSnappy, joined(xerial(nil, 1), bytes.Repeat(raw, 2048)), 2 * mib},
		{"lz4 blocks", CodecLZ4, joined(header, bytes.Repeat(blocks, 256)), 5 * mib},
		{"zstd 8 MiB window", CodecZstd, zstdRLE(0x68, 8192), 10 * mib},
		{"zstd 128 MiB window", CodecZstd, zstdRLE(0x88, 8192), (128 + 4) * mib},
		{"zstd large window, then small ones", CodecZstd, joined(zstdRLE(0x88, 200), bytes.Repeat(zstdRLE(0x38, 1), 1024)), 30 * mib},
		{"zstd small frames", CodecZstd, bytes.Repeat(zstdRLE(0x88, 8), 1024), 4 * mib},
	} {
		d := Decompressor{share: allows(limit)}
		p := make([]byte, 32<<10)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		d.Reset(bomb.codec, 2, bomb.payload)
		var size int64
		var err error
		for err == nil {
			var n int
			n, err = d.Read(p)
			size += int64(n)
		}
		runtime.ReadMemStats(&after)
		if !errors.Is(err, ErrDecompressLimit) || size > limit || size < limit-mib {
			t.Errorf("%s: %d bytes, %v", bomb.name, size, err)
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > bomb.memory {
			t.Errorf("%s: allocated %d bytes, more than %d", bomb.name, used, bomb.memory)
		}
		d.Reset(CodecNone, 2, nil)
		if (d.zstd.stream == nil) != (d.zstd.window == 0) {
			t.Errorf("%s: a window of %d bytes is noted for stream %v", bomb.name, d.zstd.window, d.zstd.stream)
		}
		if cap(d.buf) > keptScratch || d.zstd.window > zstdKeptWindow {
			t.Errorf("%s: memory is kept for the next payload", bomb.name)
		}
	}
}

// Nothing is allocated because of a payload's claims.
func TestDecompressClaims(t *testing.T) {
	single := binary.LittleEndian.AppendUint32([]byte{0x28, 0xb5, 0x2f, 0xfd, 0xa0}, 100<<20)
	for name, c := range map[string]struct {
		codec   Codec
		payload []byte
	}{
		"snappy claims 2 GiB":                 {CodecSnappy, []byte("\xff\xff\xff\xff\x07 a block that is far too small for it")},
		"xerial block claims 2 GiB":           {CodecSnappy, []byte(xerialMagic + "\x00\x00\x00\x01\x00\x00\x00\x01\x7f\xff\xff\xff..")},
		"lz4 4 MiB blocks of a byte":          {CodecLZ4, unhex(t, "04224d18 60 70 73 01000000 00 00000000")},
		"zstd 128 MiB window for a byte":      {CodecZstd, unhex(t, "28b52ffd 00 88 090000 61")},
		"zstd window for a byte, frame cut":   {CodecZstd, unhex(t, "28b52ffd 00 88 100000 6162")},
		"zstd single segment claims 100 MiB":  {CodecZstd, append(single, 9, 0, 0, 'a')},
		"zstd skippable frame claims 4 GiB":   {CodecZstd, unhex(t, "502a4d18 ffffffff")},
		"gzip extra field claims 64 KiB":      {CodecGzip, unhex(t, "1f8b08 04 00000000 00ff ffff")},
		"gzip with a name that does not stop": {CodecGzip, append(unhex(t, "1f8b08 08 00000000 00ff"), "name"...)},
	} {
		var d Decompressor
		d.Reset(c.codec, 2, nil)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		d.Reset(c.codec, 2, c.payload)
		n, _ := io.CopyBuffer(io.Discard, onlyReader{&d}, make([]byte, 512))
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > 1<<20 || n > 2 {
			t.Errorf("%s: allocated %d bytes for %d", name, used, n)
		}
	}
}

type onlyReader struct{ io.Reader }

// unfolding returns the context of a run that allows this many expanded bytes.
func unfolding(n int64) context.Context {
	limits := budget.Default
	limits.Ratio, limits.Spare = 0, n
	return budget.With(context.Background(), limits)
}

func allows(n int64) *budget.Share { return budget.Of(unfolding(n)) }

// Payloads that expand by a usual factor don't use the budget; what goes beyond
// that is taken from the budget that all payloads of the run share.
func TestBudgetOfTheRun(t *testing.T) {
	limits := budget.Default
	limits.Spare = 4 << 20
	d := Decompressor{share: budget.Of(budget.With(t.Context(), limits))}
	unfold := func(payload []byte) (int64, error) {
		d.Reset(CodecZstd, 2, payload)
		return io.CopyBuffer(io.Discard, onlyReader{&d}, make([]byte, 32<<10))
	}
	for range 10 {
		modest := bytes.Repeat(zstdRaw(make([]byte, 100)), 100)
		if n, err := unfold(modest); n != 10000 || err != nil {
			t.Errorf("%d bytes, %v", n, err)
		}
	}
	bomb := zstdRLE(0x58, 24) // 3 MiB of 102 bytes
	if n, err := unfold(bomb); n != 3<<20 || err != nil {
		t.Errorf("the first: %d bytes, %v", n, err)
	}
	if n, err := unfold(bomb); n < 1<<20 || n > 2<<20 || !errors.Is(err, ErrDecompressLimit) || !errors.Is(err, budget.ErrSpent) {
		t.Errorf("the second: %d bytes, %v", n, err)
	}
	if n, err := unfold(zstdRaw(make([]byte, 100))); n != 100 || err != nil {
		t.Errorf("what is in proportion after it: %d bytes, %v", n, err)
	}
}

// zstdRaw returns a frame of one plain block.
func zstdRaw(plain []byte) []byte {
	head := uint32(len(plain))<<3 | 1
	return append([]byte{0x28, 0xb5, 0x2f, 0xfd, 0, 0x58, byte(head), byte(head >> 8), byte(head >> 16)}, plain...)
}
