//go:build kafka && unix

package incidents

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
)

// The files of a journal.
const (
	messages   = "journal/messagejournal-0"
	readOffset = "journal/graylog2-committed-read-offset"
)

// TestGraylogReadOffset follows each remedy for each fault of the read offset. Graylog doesn't
// run: the classes of Kafka that it uses say where the log ends.
func TestGraylogReadOffset(t *testing.T) {
	k := oracle.Earlier(t, evidence.GraylogRelease.String())
	faults := map[string]struct {
		script string
		end    int64
	}{
		"zeros":       {"head -c 2 /dev/zero >" + readOffset, 100},
		"a lost end":  {"rm " + messages + "/*92.*", 92},
		"one too far": {"printf 100 >" + readOffset, 100},
	}
	remedies := map[string]func(p *page, end int64){
		"the page": func(p *page, _ int64) { p.next("JOURNAL=journal") },
		"repair":   func(p *page, _ int64) { p.follow(p.shell("kafsck repair journal")) },
		"explain": func(p *page, _ int64) {
			p.explained(finding.JournalReadOffset, `(rename the read offset file)`)
			p.shell("mv " + readOffset + " journal/read-offset.old")
		},
		"all were processed": func(p *page, end int64) {
			p.explained(finding.JournalReadOffset, `(write the offset of the last one into the file)`)
			p.shell(fmt.Sprintf("printf %d >%s", end-1, readOffset))
		},
	}
	for name, fault := range faults {
		for remedy, carryOut := range remedies {
			t.Run(name+"/"+remedy, func(t *testing.T) {
				p := journal(t)
				p.shell(fault.script)
				p.find(p.shell("kafsck status --format json journal"), "("+string(finding.JournalReadOffset)+")")
				carryOut(p, fault.end)
				p.mayStart("journal")
				if log := k.Load(filepath.Join(p.dir, messages), oracle.LoadOpts{}); !log.Loaded || log.LogEndOffset != fault.end {
					t.Errorf("Kafka should load the log up to offset %d: %+v", fault.end, log)
				}
			})
		}
	}
}

const readOffsetPage = "The read offset"

// journal returns the page about the read offset, on a journal of 100 processed messages.
func journal(t *testing.T) *page {
	t.Helper()
	p := &page{t: t, dir: t.TempDir(), blocks: procedures(t)[readOffsetPage]}
	if err := fixture.CopyTo(filepath.Join(p.dir, messages), "legacy/0.9.0.1/closed/none-0"); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(p.dir, readOffset), []byte("99"))
	p.mayStart("journal")
	return p
}
