// Package jsonvalue writes values of JSON: strings, fast, and numbers that may be null.
package jsonvalue

import "strconv"

// Offset is an offset, or −1 for none, which is null in JSON.
type Offset int64

// MarshalJSON writes a number or null.
func (o Offset) MarshalJSON() ([]byte, error) {
	if o < 0 {
		return []byte("null"), nil
	}
	return strconv.AppendInt(nil, int64(o), 10), nil
}
