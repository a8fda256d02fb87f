package schemas

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// This file reads a key or value with the user's own schema. The same bytes may fit in several versions, each time with
// another meaning. docs/schemas.md documents for users which one is taken.

// reading is the result of decoding a key or value in one way. The rest, such as its JSON, is in the writer until the next
// reading. With more than four fields it wouldn't be passed in registers, and small records would take measurably longer.
type reading struct {
	*version
	err         *Error
	schemaID    int32 // of the frame, if that has one
	looksFramed bool  // only with an error
}

// chooseReading reads a key or a value in the best version, and with the framing that is stated or that framingWithFile
// finds. A single object is only read in the version that has its fingerprint.
func (d *sideDecoder) chooseReading(p *part, stated Framing, offset int64) reading {
	if v := d.plain.withFingerprint(fingerprintIn(p.data)); v != nil {
		return reading{version: v, err: d.decodeFrom(singleObjectHeaderSize, v, p.data)}
	}
	switch {
	case stated == Framed, p.header.HasValue: // a header has the indexes even for data that is stated to have no frame
		return d.readFramed(p)
	case stated == Unframed, !possibleFrame(p.data).exists():
		return d.readUnframed(p.data)
	}
	prefix := frameAt(p.data)
	var r reading
	switch d.framingWithFile(p.data, offset) {
	case Framed:
		r = d.bestVersion(p.data, prefix)
	case Unframed:
		r = d.bestVersion(p.data, frame{})
	default:
		return reading{version: d.plain.versions[0], err: d.ambiguity()}
	}
	if r.err == nil {
		return r
	}
	if framed, plain := d.bestVersion(p.data, prefix), d.bestVersion(p.data, frame{}); framed.err != nil && plain.err != nil {
		return likelierFailure(framed, plain, prefix)
	}
	return r
}

func (d *sideDecoder) readFramed(p *part) reading {
	f := p.frame()
	if !f.exists() && !p.header.HasValue {
		d.reset(p.data)
		return reading{version: d.plain.versions[0], err: d.noFrame()}
	}
	return d.bestVersion(p.data, f)
}

func (d *sideDecoder) readUnframed(data []byte) reading {
	r := d.bestVersion(data, frame{})
	if fingerprint := fingerprintIn(data); r.err != nil && fingerprint != nil && r.format == formatAvro { // the marker is also the number -98
		d.readPosition = len(singleObjectMarker)
		r.err = d.fail("it is in Avro's single-object encoding, and was written with another schema, whose fingerprint is %x", fingerprint)
	}
	return r
}

func (d *sideDecoder) ambiguity() *Error {
	flag := "--value-framing"
	if d.isKey() {
		flag = "--key-framing"
	}
	return &Error{Cause: Ambiguous, Reason: "it fits the schema with and without a registry's frame, so it needs " + flag}
}

// likelierFailure returns the reading whose error is more likely to help, for data that seems to begin with a frame.
func likelierFailure(framed, plain reading, prefix frame) reading {
	framed.looksFramed, plain.looksFramed = true, true
	if !prefix.isGUID() {
		framed.err.Reason += fmt.Sprintf(", after what looks like a frame with the schema id %d", prefix.schemaID)
	} else if plain.format == formatAvro { // unlike Protobuf, plain Avro may begin like a GUID
		return plain
	}
	return framed
}

// withFingerprint returns the Avro version that has a fingerprint, or nil.
func (p *Plain) withFingerprint(fingerprint []byte) *version {
	if fingerprint == nil {
		return nil
	}
	for _, v := range p.versions {
		if v.format == formatAvro && v.fingerprint == binary.LittleEndian.Uint64(fingerprint) {
			return v
		}
	}
	return nil
}

// bestVersion reads data with a frame, which may be none, in the version that explains the most. Of equally good
// versions it takes the one that the user has given first.
func (d *sideDecoder) bestVersion(data []byte, f frame) reading {
	var best reading
	var bestFit fit
	for _, v := range d.plain.versions {
		r := d.read(v, data, f)
		found := fit{r.err, d.hasExtraBytes, d.unknownValues}
		if found.explainsAll() {
			return r
		}
		if best.version == nil || found.isBetterThan(bestFit) {
			best, bestFit = r, found
		}
	}
	if isOverwritten := best.err == nil && best.version != d.plain.versions[len(d.plain.versions)-1]; isOverwritten {
		return d.read(best.version, data, f)
	}
	return best
}

// fit says how much of the data a version explains.
type fit struct {
	err           *Error
	hasExtraBytes bool
	unknownValues int
}

func (f fit) explainsAll() bool { return f.err == nil && !f.hasExtraBytes && f.unknownValues == 0 }

// isBetterThan ranks two versions. One that decodes is best, then one that knows all fields, and then the one that knows
// more of the values. Of two that fail, the one that got further has the more useful error.
func (f fit) isBetterThan(other fit) bool {
	switch {
	case f.err != nil:
		return other.err != nil && f.err.Byte > other.err.Byte
	case other.err != nil:
		return true
	case f.hasExtraBytes != other.hasExtraBytes:
		return other.hasExtraBytes
	}
	return f.unknownValues < other.unknownValues
}

// read reads data with a frame, which may be none, in one version.
func (d *sideDecoder) read(v *version, data []byte, f frame) reading {
	start := f.positionInData(f.size)
	if f.exists() && v.format == formatProtobuf {
		var err *Error
		if start, err = d.afterIndexes(v, data, f); err != nil {
			return reading{version: v, err: err}
		}
	}
	r := reading{version: v, err: d.decodeFrom(start, v, data), schemaID: f.schemaID}
	if hasSkippedBytes := start > 0; hasSkippedBytes && r.err == nil && d.hasExtraBytes { // nothing confirms that they are a frame
		d.readPosition = len(data)
		r.err = d.fail("it has fields that the schema doesn't know")
	}
	return r
}

func (w *writer) decodeFrom(start int, v *version, data []byte) *Error {
	w.reset(data)
	w.readPosition = start
	err := v.decode(w)
	if err == nil && len(w.out) > maxText {
		return w.tooLong()
	}
	return err
}

// afterIndexes returns the position of the Protobuf message that follows a frame. It fails if the indexes name no message, or
// may name another one than that of v.
//
// They count in the text that the producer has registered, which may be that of any version. If a later version has put
// Refunded before Paid, the index 0 means either, so the data is only a Paid if it can't be a Refunded.
func (d *sideDecoder) afterIndexes(v *version, data []byte, f frame) (start int, err *Error) {
	d.reset(data)
	if f.header != nil {
		d.reset(f.header.Value)
	}
	d.readPosition = f.size
	if d.indexes, err = d.messageIndexes(d.indexes[:0]); err != nil {
		err.Byte = f.positionInData(err.Byte)
		return 0, err
	}
	start = f.positionInData(d.readPosition)
	if !slices.ContainsFunc(d.plain.versions, func(other *version) bool { return other.messageAt(d.indexes) != nil }) {
		return 0, &Error{Byte: f.positionInData(f.size), Reason: "its message indexes name a message that the schema file doesn't have"}
	}
	for _, other := range d.plain.versions {
		var reason string
		switch named := other.messageAt(d.indexes); {
		case named == nil || named == other.message:
			continue
		case v.messageAt(d.indexes) != v.message:
			reason = fmt.Sprintf("its message indexes name %s instead of %s", named.name, other.name)
		case d.fitsMessage(other.schema, named, data[start:]):
			reason = fmt.Sprintf("its message indexes name %s in one version and %s in another", v.name, named.name)
		default:
			continue
		}
		return 0, &Error{Byte: f.positionInData(f.size), Reason: reason}
	}
	return start, nil
}

// fitsMessage reports whether a message explains all bytes of data.
func (w *writer) fitsMessage(s *protoSchema, m *protoMessage, data []byte) bool {
	w.reset(data)
	return s.write(w, m, w.rest()) == nil && !w.hasExtraBytes
}
