package facts

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/text"
)

// noteGapsOfArchive lists the offsets that an archive of a running broker lacks, if only the broker's own files can show
// whether they are lost.
func (s *Report) noteGapsOfArchive(r *Replica) {
	if r.LogDir.Place != situation.PackedRunning {
		return
	}
	for _, f := range r.Findings {
		if f.Code == finding.RecordsUncertain && f.Severity == finding.Warning {
			gap := *f
			gap.Message = fmt.Sprintf("the archive lacks %s of %s; only the broker's own files can show whether they are lost",
				text.Count(f.Records(), "offset"), r.Name.String())
			s.Unverified = append(s.Unverified, gap)
		}
	}
}
