//go:build kafka || recipes

package oracle

import (
	"encoding/json"
	"fmt"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// RecordsOpts configure what to read.
type RecordsOpts struct {
	// BatchesOnly leaves Records nil: reading only headers is ten times as fast.
	BatchesOnly bool `json:"batchesOnly,omitempty"`
	// Position is the position of the first batch.
	Position int64 `json:"position,omitempty"`
	// MaxBatches ends the iteration early; 0 means all.
	MaxBatches int `json:"maxBatches,omitempty"`
}

// Segment is a log file as read by kafka-clients.
type Segment struct {
	Logged
	Batches []Batch
	// Error is the exception that ended the iteration early.
	Error *Error
	// EndPosition is after the last complete batch. It is smaller than FileSize
	// without an Error if the last batch is incomplete.
	EndPosition int64
	FileSize    int64
}

// Batch is a RecordBatch, in the format of the fixtures.
type Batch struct {
	fixture.Batch
	// RecordsError is the exception that ended the iteration over the records
	// early.
	RecordsError *Error `json:"recordsError"`
	// FieldErrors holds, by JSON name, the exceptions of getters; these fields have
	// the zero value.
	FieldErrors map[string]string `json:"fieldErrors"`
	// ControlErrors lists the control records that could not be parsed.
	ControlErrors []ControlError `json:"controlErrors"`
}

// ControlError is the exception from parsing a control record.
type ControlError struct {
	Error
	Offset int64 `json:"offset"`
}

// OK reports whether Kafka can read the whole batch, including its checksum.
func (b *Batch) OK() bool {
	return b.IsValid && b.RecordsError == nil && len(b.FieldErrors) == 0 && len(b.ControlErrors) == 0
}

// UnmarshalJSON reads a list of batches, which ends with a line of another type.
func (s *Segment) UnmarshalJSON(b []byte) error {
	var lines []json.RawMessage
	if err := json.Unmarshal(b, &lines); err != nil {
		return err
	}
	if len(lines) == 0 {
		return fmt.Errorf("records: no end line")
	}
	last := len(lines) - 1
	s.Batches = make([]Batch, last)
	for i := range s.Batches {
		if err := json.Unmarshal(lines[i], &s.Batches[i]); err != nil {
			return fmt.Errorf("records: batch %d: %w", i, err)
		}
	}
	var end struct {
		Type        string `json:"type"`
		Error       *Error `json:"error"`
		Batches     int    `json:"batches"`
		EndPosition int64  `json:"endPosition"`
		FileSize    int64  `json:"fileSize"`
	}
	if err := json.Unmarshal(lines[last], &end); err != nil {
		return fmt.Errorf("records: end line: %w", err)
	}
	if end.Type != "end" || end.Batches != last {
		return fmt.Errorf("records: %d batches in front of the line %s", last, lines[last])
	}
	s.Error, s.EndPosition, s.FileSize = end.Error, end.EndPosition, end.FileSize
	return nil
}

// Records reads a log file, or a part of it.
func (c *Client) Records(file string, opts RecordsOpts) *Segment {
	c.tb.Helper()
	s := new(Segment)
	c.must("records", map[string]any{"file": file}, opts, s)
	return s
}
