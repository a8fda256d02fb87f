package digest

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
)

// The digest of a stopped broker can also carry an inventory, which lists the segments and offsets of its replicas for
// a repair on another machine. This file encodes and decodes that optional part of the digest's header.

// extension follows the other fields of the header, where earlier releases of kafsck ignore it: one byte with its
// version, then JSON, compressed with DEFLATE. It is left out unless the broker was Stopped.
type extension struct {
	Stopped   bool              `json:"stopped"`
	Inventory *inventory.Broker `json:"inventory,omitempty"`
}

const extensionVersion = 1

func appendExtension(dst []byte, h *Header) ([]byte, error) {
	if !h.Stopped {
		return dst, nil
	}
	encoded, err := json.Marshal(extension{h.Stopped, h.Inventory})
	if err = cmp.Or(err, limit.Inventory.Check(int64(len(encoded)))); err != nil {
		return nil, err
	}
	out := bytes.NewBuffer(append(dst, extensionVersion))
	w, err := flate.NewWriter(out, flate.DefaultCompression)
	if err == nil {
		_, err = w.Write(encoded)
		err = errors.Join(err, w.Close())
	}
	return out.Bytes(), err
}

func (h *Header) readExtension(data []byte) error {
	if len(data) == 0 {
		return nil
	}
	if data[0] != extensionVersion {
		return fmt.Errorf("a digest with an inventory of version %d: this kafsck reads version %d", data[0], extensionVersion)
	}
	var e extension
	// limit.Inventory bounds the decompressed size. Exceeding it is reported as such, and not as damage.
	switch err := json.NewDecoder(limit.Inventory.Reader(flate.NewReader(bytes.NewReader(data[1:])))).Decode(&e); {
	case errors.As(err, new(limit.Error)):
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if e.Inventory != nil && !e.Inventory.Valid() {
		return ErrDamaged
	}
	h.Stopped, h.Inventory = e.Stopped, e.Inventory
	return nil
}
