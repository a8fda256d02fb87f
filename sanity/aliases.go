package sanity

import (
	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// These names let other modules use the types of a check.
type (
	// Finding is one thing that is wrong with a file.
	Finding = finding.Finding
	// Code identifies a kind of finding; docs/findings.md lists all.
	Code = finding.Code
	// Severity is how bad a finding is.
	Severity = finding.Severity
	// Version is a release of Kafka.
	Version = kafkaversion.Version
	// Filter chooses partitions and segments.
	Filter = logdir.Filter
	// CleanupPolicy says whether a topic is compacted.
	CleanupPolicy = evidence.Policy
)

// The severities.
const (
	Info    = finding.Info
	Warning = finding.Warning
	Error   = finding.Error
)

// The cleanup policies.
const (
	PolicyUnknown = evidence.PolicyUnknown
	PolicyDelete  = evidence.PolicyDelete
	PolicyCompact = evidence.PolicyCompact
)

// ParseVersion parses a release such as "3.9" or "0.10.2".
func ParseVersion(text string) (Version, error) { return kafkaversion.Parse(text) }
