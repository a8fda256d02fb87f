package schemas

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

var errNoList = errors.New("the JSON is no list of schemas")

// Import adds the schemas of an export: the saved answer of a schema registry to GET /schemas?deleted=true, or several
// of its pages one after the other. It returns the number of schemas, and holds one entry in memory at a time.
func (r *Registry) Import(export io.Reader) (n int, err error) {
	entries := limit.SchemaEntry.JSONDecoder(limit.SchemaExport.Reader(export))
	for err == nil {
		var onPage int
		onPage, err = r.importPage(entries)
		n += onPage
	}
	switch wrong, mistyped := errors.AsType[*json.UnmarshalTypeError](err); {
	case errors.Is(err, io.EOF):
		return n, nil
	case errors.As(err, new(limit.Error)):
		return n, err
	case mistyped && wrong.Field != "":
		err = fmt.Errorf("the field %q has the wrong type: %s", wrong.Field, wrong.Value)
	case mistyped:
		err = errNoList
	}
	return n, fmt.Errorf("not an answer of GET /schemas: %w", err)
}

// importPage adds the next list of schemas. The error is io.EOF if none follows.
func (r *Registry) importPage(entries *json.Decoder) (n int, err error) {
	if first, err := entries.Token(); first != json.Delim('[') {
		return 0, cmp.Or(err, errNoList)
	}
	for err == nil && entries.More() {
		s, before := new(stored), entries.InputOffset()
		if err = entries.Decode(s); err == nil && s.Text != "" {
			r.add(s, entries.InputOffset()-before)
			n, err = n+1, r.Err() // r.Err is set once the schemas exceed a size limit
		}
	}
	if err == nil {
		_, err = entries.Token()
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}
