package store

import (
	"testing"

	"github.com/kafsck/kafsck/internal/check/tier"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/topics/remotelog"
)

func TestWhichRemoteStartTheUploadsSupport(t *testing.T) {
	first := statefile.EpochEntry{Epoch: 2, StartOffset: 15}
	for name, c := range map[string]struct {
		isTiered               bool
		epochs                 []statefile.EpochEntry
		isSuggested, supported bool
	}{
		"the same epoch before it": {true, []statefile.EpochEntry{{Epoch: 2, StartOffset: 10}}, true, true},
		"an earlier epoch":         {true, []statefile.EpochEntry{{Epoch: 1, StartOffset: 10}, first}, true, false},
		"no epoch is known there":  {true, []statefile.EpochEntry{first}, true, true},
		"tiering was turned off":   {false, []statefile.EpochEntry{{Epoch: 2, StartOffset: 10}}, false, false},
	} {
		upload := remotelog.Segment{Offsets: offsets.Span{First: 10, Last: 19}, Epochs: c.epochs}
		remote := tier.Range{Enabled: tier.Setting{On: c.isTiered}, LocalStart: 20, Catalog: remotelog.Catalog{Segments: []remotelog.Segment{upload}}}
		got := suggestedRemoteStart(remote, first)
		if (got != nil) != c.isSuggested || got != nil && got.Supported != c.supported {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
