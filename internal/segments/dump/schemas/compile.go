package schemas

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"
)

// This file compiles a schema from a schema registry, so that kafsck dump can print keys and values as JSON.

// codec decodes the keys or values that were written with one schema.
type codec interface {
	// decode appends w.data[w.readPosition:] to w.out as JSON, and returns the name of its type. A Protobuf schema can
	// define several messages, and indexes, from Confluent's framing of the data, say which one this is.
	decode(w *writer, indexes []int64) (name string, err *Error)
}

// source is the text of a schema, under the name by which others refer to it.
type source struct{ name, text string }

// A compiled schema takes about this much memory: a fixed part, which includes the
// well-known imports of Protobuf, and some bytes for each byte of its text. The cache of
// compiled schemas uses this estimate to decide when to evict one.
const (
	compiledBase   = 32 << 10
	avroGrowth     = 16
	protobufGrowth = 64
)

// compile returns the codec for one version of a subject, or the error, with an estimate of its memory.
func (r *Registry) compile(s *stored) *compiled {
	c := &compiled{size: compiledBase}
	if s.Format == formatJSON {
		var titled jsonCodec
		_ = json.Unmarshal([]byte(s.Text), &titled) // only for the title: values aren't validated
		c.codec, c.size = titled, c.size+len(titled.Title)
		return c
	}
	all := closure{registry: r, seen: map[string]bool{}}
	c.err = all.add(fmt.Sprint("schema ", s.ID), s)
	switch {
	case c.err != nil:
	case s.Format == formatAvro:
		c.codec, c.err = compileAvro(all.sources)
		c.size += avroGrowth * all.size
	case s.Format == formatProtobuf:
		c.codec, c.err = compileProtobuf(all.sources)
		c.size += protobufGrowth * all.size
	default:
		c.err = fmt.Errorf("the format %q is not supported", s.Format)
	}
	return c
}

// closure collects a schema and all schemas that it refers to, directly or not. In sources, each schema
// comes after those that it refers to.
type closure struct {
	registry *Registry
	seen     map[string]bool // by the name of the reference
	sources  []source
	size     int // bytes of all schema texts
}

func (c *closure) add(name string, s *stored) error {
	c.size += len(s.Text)
	if c.size > maxSchemaText || len(c.seen) > maxReferences {
		return fmt.Errorf("it exceeds kafsck's limit of %d MiB or %d references", maxSchemaText>>20, maxReferences)
	}
	for _, ref := range s.References {
		if c.seen[ref.Name] {
			continue // the first reference of a name wins, as in the registry
		}
		c.seen[ref.Name] = true
		// A context is a namespace of the registry, such as "eu" in ":.eu:orders-value". A reference without one
		// stays in the context of s.
		named := parseSubject(ref.Subject)
		named.context = cmp.Or(named.context, s.subject.context)
		versions := c.registry.versions[named]
		if ref.Version == -1 && len(versions) > 0 { // the latest
			ref.Version = slices.Max(slices.Collect(maps.Keys(versions)))
		}
		if versions[ref.Version] == nil {
			return fmt.Errorf("it refers to version %d of subject %q, which is missing", ref.Version, ref.Subject)
		}
		if err := c.add(ref.Name, versions[ref.Version]); err != nil {
			return err
		}
	}
	c.sources = append(c.sources, source{name, s.Text})
	return nil
}

// jsonCodec parses JSON without validating it, like Java's deserializer by default.
type jsonCodec struct {
	Title string `json:"title"`
}

func (c jsonCodec) decode(w *writer, _ []int64) (string, *Error) {
	data := w.data[w.readPosition:]
	if len(data) > maxText {
		return c.Title, w.tooLong()
	}
	if !utf8.Valid(data) {
		return c.Title, w.fail("the JSON is not UTF-8")
	}
	out := bytes.NewBuffer(w.out)
	if err := json.Compact(out, data); err != nil {
		// Unlike Compact, Unmarshal reports at which byte the error is.
		if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(data, new(json.RawMessage))); ok {
			w.readPosition += max(int(syntax.Offset)-1, 0)
		}
		return c.Title, w.fail("%v", err)
	}
	w.out = out.Bytes()
	return c.Title, nil
}
