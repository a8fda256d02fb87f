package dump

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

func TestOutputIsPassedOnOncePerFullPiece(t *testing.T) {
	pieces := 0
	w := renderer{out: newRendered(), emit: func(*rendered) bool { pieces++; return false }}
	for _, c := range []struct{ size, pieces, left int }{
		{pieceSize - 1, 0, pieceSize - 1},
		{pieceSize, 1, 0},
		{pieceSize, 1, 0}, // the output has ended, so further text is dropped
	} {
		if left := w.piece(make([]byte, c.size)); pieces != c.pieces || len(left) != c.left {
			t.Errorf("%d bytes: %d pieces so far, and %d bytes are left; want %d and %d", c.size, pieces, len(left), c.pieces, c.left)
		}
	}
}

func TestAUnitOfWorkEndsOnceItIsLargeEnough(t *testing.T) {
	half := recordbatch.Item{Batch: recordbatch.Batch{Size: unitSize / 2}}
	items := []recordbatch.Item{half, half, half}
	if first, second := unitEnd(items, 0), unitEnd(items, 2); first != 2 || second != 3 {
		t.Errorf("three batches of half a unit: the units end at %d and %d, want 2 and 3", first, second)
	}
}

func TestAChunkIsAfterTheRangeIfItsFirstOffsetIs(t *testing.T) {
	s := sharedChunk{chunk: &recordbatch.Chunk{}}
	if s.isAfter(9) {
		t.Error("an empty chunk ends the dump")
	}
	s.chunk.Items = []recordbatch.Item{{Batch: recordbatch.Batch{Offset: 10}}}
	if !s.isAfter(9) || s.isAfter(10) {
		t.Errorf("a chunk that begins at offset 10 is after 9: %v, and after 10: %v", s.isAfter(9), s.isAfter(10))
	}
}
