package store

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Graylog buffers messages in a "journal": a log dir that it writes with the classes of Kafka 0.9,
// without a broker.

// applyGraylogDefaults sets the Kafka release and the cleanup policy if all given paths (targets) are Graylog journals,
// so that no command expects or writes a file that Kafka 0.9 doesn't have. It does nothing if the user gave a broker's
// server.properties. A release or a policy from the command line takes precedence.
func (s *Store) applyGraylogDefaults() {
	other := func(t *logdir.Target) bool { return !t.EnclosingLogDir().IsGraylogJournal() }
	if s.serverProperties == nil && len(s.targets) > 0 && !slices.ContainsFunc(s.targets, other) {
		s.impliedVersion = evidence.GraylogRelease
		s.options.TopicFlags.Policy = cmp.Or(s.options.TopicFlags.Policy, evidence.PolicyDelete)
	}
}

// graylogNotes returns a note for the output about each log dir that is a Graylog journal.
func (s *Store) graylogNotes() (notes []string) {
	for _, d := range s.Dirs() {
		if d.IsGraylogJournal() {
			notes = append(notes, d.Path+` is a journal of Graylog, in the format of Kafka 0.9. In this output, "the broker" means Graylog`)
		}
	}
	return notes
}
