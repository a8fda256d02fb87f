package statusview

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// uncheckedLine names in a few words what a screen doesn't cover, or returns nil.
func uncheckedLine(s *status.Screen, width int) []string {
	var parts []string
	if s.MissingUnchecked != "" {
		parts = append(parts, s.MissingUnchecked)
	}
	if !s.Full && !s.TriedFull {
		parts = append(parts, "closed segments (--full)")
	}
	if s.Unchosen > 0 {
		parts = append(parts, text.Count(s.Unchosen, "other partition"))
	}
	switch {
	case len(s.Unseen) > 0:
		parts = append(parts, "the replicas on "+text.Count(len(s.Unseen), "other broker"))
	case usesZooKeeper(s):
		parts = append(parts, "replicas on other brokers")
	}
	if s.Tiered > 0 {
		parts = append(parts, "remote storage")
	}
	if len(s.Skipped) > 0 {
		parts = append(parts, text.Count(len(s.Skipped), "rule")+" for small logs (--all)")
	}
	if parts == nil {
		return nil
	}
	return text.Wrap("  ", "    ", "Not checked: "+text.List(parts, "and")+".", width)
}

func usesZooKeeper(s *status.Screen) bool {
	return slices.ContainsFunc(s.LogDirs, func(d status.DirObject) bool { return d.Mode != nil && *d.Mode == evidence.ZooKeeper })
}
