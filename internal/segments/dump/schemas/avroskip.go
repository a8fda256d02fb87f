package schemas

// This file finds out whether bytes are a value of an Avro type, without writing its JSON. Every framed record that is read with
// a schema file must also be tried without its frame, and the JSON would make that nearly as slow as decoding it twice.

// avroEncoding says how the values of a type are stored.
type avroEncoding uint8

const (
	inNoBytes avroEncoding = iota
	inBoolean
	inVarint
	inFloat
	inDouble
	inSizedBytes
	inFixedBytes
	inSymbolIndex
	inBranch
	inFields
	inItemBlocks
	inEntryBlocks
)

var avroEncodings = map[string]avroEncoding{
	"null": inNoBytes, "boolean": inBoolean, "int": inVarint, "long": inVarint, "float": inFloat, "double": inDouble,
	"string": inSizedBytes, "bytes": inSizedBytes, "fixed": inFixedBytes, "enum": inSymbolIndex, "union": inBranch,
	"record": inFields, "error": inFields, "array": inItemBlocks, "map": inEntryBlocks,
}

// skipAvro reads a value as t.write does, but writes nothing. depth is the number of records and collections around it.
func (w *writer) skipAvro(t *avroType, depth int) (err *Error) {
	// Values such as null take no bytes, so only the limits on the JSON end the walk through a hostile schema or count.
	if w.skippedValues++; w.skippedValues > maxText || depth > maxDepth {
		return w.tooLong()
	}
	switch t.encoding {
	case inBoolean:
		_, err = w.boolean()
	case inVarint:
		_, err = w.integer(t)
	case inFloat:
		_, err = w.take(4)
	case inDouble:
		_, err = w.take(8)
	case inSizedBytes:
		_, err = w.sized()
	case inFixedBytes:
		_, err = w.take(t.size)
	case inSymbolIndex:
		_, err = w.choice(t, "enum symbol")
	case inBranch:
		var branch *avroMember
		if branch, err = w.choice(t, "union branch"); err == nil {
			err = w.skipAvro(branch.avroType, depth)
		}
	case inFields:
		for i := 0; i < len(t.members) && err == nil; i++ {
			err = w.skipAvro(t.members[i].avroType, depth+1)
		}
	case inItemBlocks, inEntryBlocks:
		err = w.skipBlocks(t, depth+1)
	}
	return err
}

func (w *writer) skipBlocks(t *avroType, depth int) *Error {
	for {
		count, err := w.blockCount()
		if err != nil || count == 0 {
			return err
		}
		for range count {
			if t.encoding == inEntryBlocks {
				if _, err := w.sized(); err != nil { // the key
					return err
				}
			}
			if err := w.skipAvro(t.members[0].avroType, depth); err != nil {
				return err
			}
		}
	}
}
