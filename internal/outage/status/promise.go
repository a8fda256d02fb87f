package status

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// promise adds its limits to a statement that startup is harmless, because that only covers what was checked.
func (s *Report) promise(statement string) string {
	if s.Unchosen > 0 {
		statement += ", for the selected partitions (not checked: " + text.Count(s.Unchosen, "other partition") + ")"
	}
	if truncated := s.truncatedPartitions(); truncated > 0 {
		statement += ", unless you need the .deleted segments of " + text.Count(truncated, "partition") +
			" (see kafsck explain " + string(finding.SegmentsTruncated) + ")"
	}
	return statement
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

// aboutPlainRestart returns a sentence for the reason not to start, if the only objections are records that are already
// gone. Otherwise it returns "".
func (a adviser) aboutPlainRestart() string {
	if len(a.report.allObjections) == 0 {
		return ""
	}
	sentence := "Startup would lose no further records"
	for _, o := range a.report.allObjections {
		if o.problem == nil || o.problem.WaitsFor == nil || !o.problem.WaitsFor.StartupLosesNoMore {
			return ""
		}
		if o.problem.WaitsFor.Kind == decision.Unseen {
			sentence = "If there are no other brokers, startup would lose no further records"
		}
	}
	return a.report.promise(sentence)
}
