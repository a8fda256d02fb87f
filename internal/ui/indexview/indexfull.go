package indexview

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/segments/index"
	"github.com/kafsck/kafsck/internal/ui"
)

// earlyRolls counts the segments that a broker has rolled because an index was full.
type earlyRolls struct {
	segments int
	lastLog  string               // both indexes of a segment may be full
	limit    store.Setting[int64] // segment.index.bytes of the first such segment
	differs  bool                 // another such segment has a different limit
	byFlag   bool                 // the user has given --max-index-size
}

func (e *earlyRolls) add(r *index.Report) {
	e.byFlag = r.MaxIndexSize.Source == store.FromFlag
	log := logdir.SiblingPath(r.Path, logdir.KindLog)
	if !r.Full || log == e.lastLog {
		return
	}
	if e.segments == 0 {
		e.limit = r.MaxIndexSize
	}
	e.differs = e.differs || r.MaxIndexSize != e.limit
	e.lastLog = log
	e.segments++
}

// print says in one sentence why the segments were rolled.
func (e *earlyRolls) print(p *ui.Printer, configPath string) {
	limit := "segment.index.bytes"
	if !e.differs {
		limit += fmt.Sprintf(" (%d, from %s)", e.limit.Value, ui.SettingSource(e.limit.Source, configPath))
	}
	sentence := fmt.Sprintf("The broker rolled %s because an index had reached %s, which is no damage.", text.Count(e.segments, "segment"), limit)
	switch {
	case e.segments == 0 && !e.byFlag:
		return
	case e.segments == 0:
		sentence = "No segment was rolled because an index had reached the size in --max-index-size."
	}
	if p.Format == ui.Table {
		p.NoteBelowTable(sentence)
	} else {
		p.Fit("%s", sentence)
	}
}
