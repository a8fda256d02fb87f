package status

import (
	"strings"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/text"
)

// A promise is a statement that startup is harmless: "yes", "nothing would be lost" or "no further records". It only
// covers what was checked, so each of them gets its limits from this file.

// PromiseLimits returns the clauses that follow every promise. unchosen counts the partitions that weren't selected,
// and truncated those with the finding segments-truncated.
func PromiseLimits(unchosen, truncated int) (limits []string) {
	if unchosen > 0 {
		limits = append(limits, "for the selected partitions (not checked: "+text.Count(unchosen, "other partition")+")")
	}
	if truncated > 0 {
		limits = append(limits, "unless you need the .deleted segments of "+text.Count(truncated, "partition")+
			" (see kafsck explain "+string(finding.SegmentsTruncated)+")")
	}
	return limits
}

func (s *Report) promise(statement string) string {
	return strings.Join(append([]string{statement}, PromiseLimits(s.Unchosen, s.truncatedPartitions())...), ", ")
}

func (s *Report) truncatedPartitions() (count int) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.TruncatedSegments() != nil {
				count++
			}
		}
	}
	return count
}

// NothingLost is the summary of a forecast in which no log loses records. If retention or another problem may still
// lose some, it speaks only of loading the logs.
func (s *Report) NothingLost() string {
	for _, p := range s.Problems {
		if p.Code == finding.SegmentsTruncated {
			return "startup would remove .deleted segments of " + text.Count(s.truncatedPartitions(), "partition")
		}
	}
	if expiring, _ := s.Cautions(); s.Start != facts.Yes || expiring.Partitions > 0 {
		return s.promise("loading the logs would lose no records")
	}
	return s.promise("nothing would be lost")
}

// aboutPlainRestart returns a sentence for the reason not to start, with the full stop before it, if the only objections
// are records that are already gone. Otherwise it returns "".
func (a adviser) aboutPlainRestart() string {
	if len(a.report.allObjections) == 0 {
		return ""
	}
	sentence := ". Startup would lose no further records"
	for _, o := range a.report.allObjections {
		if o.problem == nil || o.problem.WaitsFor == nil || !o.problem.WaitsFor.StartupLosesNoMore {
			return ""
		}
		if o.problem.WaitsFor.Kind == decision.Unseen {
			sentence = ". If this is the only broker, startup would lose no further records"
		}
	}
	return a.report.promise(sentence)
}
