package digest

import (
	"bytes"
	"errors"
	"io"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
)

func withInventory(segments ...inventory.Segment) *Header {
	replica := &inventory.Replica{Topic: "t", Segments: segments}
	return &Header{BrokerID: 2, Stopped: true, Inventory: &inventory.Broker{Node: 2, Replicas: []*inventory.Replica{replica}}}
}

func TestInventory(t *testing.T) {
	run := func(first, last int64) inventory.Run {
		return inventory.Run{First: first, Last: last}
	}
	for name, c := range map[string]struct {
		header *Header
		want   error
	}{
		"valid":            {withInventory(inventory.Segment{End: 9, Runs: []inventory.Run{run(0, 3), run(6, 8)}}), nil},
		"runs overlap":     {withInventory(inventory.Segment{End: 9, Runs: []inventory.Run{run(0, 6), run(6, 8)}}), ErrDamaged},
		"segments go back": {withInventory(inventory.Segment{Base: 5, End: 5}, inventory.Segment{}), ErrDamaged},
		"overflow":         {withInventory(inventory.Segment{End: math.MaxInt64}), ErrDamaged},
	} {
		var file bytes.Buffer
		if err := Write(&file, c.header, nil); err != nil {
			t.Fatal(err)
		}
		got, err := read(bytes.NewReader(file.Bytes()), int64(file.Len()))
		if !errors.Is(err, c.want) || err == nil && !reflect.DeepEqual(&got.Header, c.header) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
	if err := new(Header).readExtension([]byte{2}); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Error("a newer extension:", err)
	}
}

func TestWriteAndReadHaveTheSameLimits(t *testing.T) {
	var file bytes.Buffer
	if err := Write(&file, withInventory(), nil); err != nil {
		t.Fatal(err)
	}
	for _, lowered := range []*limit.Limit{&limit.Digest, &limit.DigestEntry, &limit.Inventory} {
		original := *lowered
		lowered.MiB = 0
		writeErr := Write(io.Discard, withInventory(), nil)
		_, readErr := read(bytes.NewReader(file.Bytes()), int64(file.Len()))
		want := limit.Error{Limit: *lowered}
		*lowered = original
		if !errors.Is(writeErr, want) || !errors.Is(readErr, want) || errors.Is(readErr, ErrDamaged) {
			t.Errorf("%s: writing: %v; reading: %v", original.Of, writeErr, readErr)
		}
	}
}
