package ui

import (
	"math"

	"github.com/kafsck/kafsck/internal/inspect/dump"
)

type segmentSummaryJSON struct {
	Type string `json:"type"`
	File string `json:"file"`
	// Path and BaseOffset are null for a file that is not a segment of a partition.
	Path       *string `json:"path"`
	BaseOffset *int64  `json:"baseOffset"`
	figuresJSON
}

type partitionSummaryJSON struct {
	Type     string `json:"type"`
	Path     string `json:"path"`
	Segments int    `json:"segments"`
	figuresJSON
}

type figuresJSON struct {
	Bytes             int64    `json:"bytes"`
	FirstOffset       *int64   `json:"firstOffset"`
	LastOffset        *int64   `json:"lastOffset"`
	MinTimestamp      *int64   `json:"minTimestamp"`
	MaxTimestamp      *int64   `json:"maxTimestamp"`
	Batches           int64    `json:"batches"`
	ControlBatches    int64    `json:"controlBatches"`
	Records           int64    `json:"records"`
	RecordsPerBatch   *float64 `json:"recordsPerBatch"`
	LargestBatch      *int64   `json:"largestBatch"`
	StoredBytes       int64    `json:"storedBytes"`
	UncompressedBytes int64    `json:"uncompressedBytes"`
	CompressionRatio  *float64 `json:"compressionRatio"`
	Estimated         bool     `json:"estimated"`
	Codecs            []string `json:"codecs"`
	ProducerIDs       []int64  `json:"producerIds"`
	MoreProducers     bool     `json:"moreProducers"`
	Errors            int64    `json:"errors"`
}

func (p *Printer) overviewObjects(groups []dump.Group) {
	for i := range groups {
		g := &groups[i]
		for k := range g.Logs {
			s := &g.Logs[k]
			o := segmentSummaryJSON{Type: "segment-summary", File: s.File, figuresJSON: figuresObject(&s.Figures)}
			if g.IsPartition {
				o.Path = &g.Path
				o.BaseOffset = &s.BaseOffset
			}
			p.Object(o)
		}
		if g.IsPartition {
			p.Object(partitionSummaryJSON{"partition-summary", g.Path, len(g.Logs), figuresObject(&g.Total)})
		}
	}
}

func figuresObject(f *dump.Figures) figuresJSON {
	o := figuresJSON{
		Bytes: f.Bytes, Batches: f.Batches, ControlBatches: f.ControlBatches, Records: f.Records,
		StoredBytes: f.StoredBytes, UncompressedBytes: f.UncompressedBytes, Estimated: f.Estimated,
		Codecs: codecNames(f), ProducerIDs: append([]int64{}, f.Producers...), MoreProducers: f.MoreProducers,
		Errors: f.Findings,
	}
	if f.LastOffset >= 0 {
		o.FirstOffset = &f.FirstOffset
		o.LastOffset = &f.LastOffset
	}
	if f.MaxTimestamp >= 0 {
		o.MinTimestamp = &f.MinTimestamp
		o.MaxTimestamp = &f.MaxTimestamp
	}
	if f.Batches > 0 {
		o.RecordsPerBatch = new(math.Round(100*f.RecordsPerBatch()) / 100)
		o.CompressionRatio = new(math.Round(100*f.CompressionRatio()) / 100)
		o.LargestBatch = &f.LargestBatch
	}
	return o
}
