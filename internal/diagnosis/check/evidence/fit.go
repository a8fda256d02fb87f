package evidence

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
)

// Fit is the result of checking a log dir against the broker that will use it. There can be a
// mismatch even if all files are intact.
type Fit struct {
	// Faults are the mismatches that the files prove.
	Faults []finding.Finding
	// Unverified findings apply only if the broker starts with just the given files. They mean nothing
	// for a partial copy, or for one disk of several, so they stay out of the check's report.
	Unverified []finding.Finding
	// NoLogDir means that the configured path isn't the real log dir, but a directory above or below it. Its
	// content isn't reported then.
	NoLogDir bool
	// Nested are the subdirectories that contain another log dir. Each has a finding in Faults, so the caller
	// needn't also report that it isn't named like a partition.
	Nested []string
}

// startupCheck is a Fit under construction.
type startupCheck struct {
	Fit
	*Dir
}

const brokerDoesNotStart = "the broker does not start"

// Fit repeats the checks that a broker makes at startup before it loads the logs
// (KafkaRaftServer.initializeLogDirs, KafkaServer.startup), and when it registers with the
// controllers. A running broker has passed them all, but may still be moved to another release.
// So for a running broker it skips most checks, but still checks the release, the metadata log and the log cleaner.
func (d *Dir) Fit() Fit {
	f := &startupCheck{Dir: d}
	if d.Broker.Mode == Graylog { // Graylog's journal is in Kafka's format, but has no ids and no cluster
		f.checkGraylogJournal()
		return f.Fit
	}
	// Either check returns false if the real log dir is above or below this directory.
	f.NoLogDir = !f.isAtRightLevel() || !f.nested()
	if f.NoLogDir {
		return f.Fit
	}
	if !d.BrokerRunning {
		f.reportListedTwice()
		f.reportNotInLogDirs()
		f.checkPermissions()
		f.checkDiskSpace()
		f.reportUnformatted()
		f.checkNodeID()
		f.reportMetaPropertiesConflict()
		f.reportIncompleteMetaProperties()
		f.checkClusterID()
		f.checkVoterDirectoryID()
		f.reportChangedStaticVoters()
		f.reportLostQuorumState()
		f.reportMissingDisk()
		f.reportLostDirectoryID()
		f.reportWipedLogDir()
		f.reportMisplacedMetadataLog()
		f.reportUnknownMetadataRecords()
	}
	if f.modeMatches() && !d.BrokerRunning && !d.IsBrokerUnclear() { // the log dir and the broker agree on ZooKeeper or KRaft
		f.reportMissingMetadataLog()
	}
	if d.Listing.Locked() {
		f.reportDeletedMetadataLog()
	}
	f.checkKafkaRelease()
	f.checkIndexCache()
	f.reportSurplusCleanerLines()
	return f.Fit
}

// reportError adds a mismatch that is certain. broker says what the broker does because of it.
func (f *startupCheck) reportError(code finding.Code, file, broker, format string, args ...any) {
	f.Faults = append(f.Faults, newMismatch(finding.Error, code, file, broker, fmt.Sprintf(format, args...)))
}

// reportUnverified adds a warning about a mismatch that the files can neither confirm nor rule out.
func (f *startupCheck) reportUnverified(code finding.Code, file, broker, format string, args ...any) {
	f.Unverified = append(f.Unverified, newMismatch(finding.Warning, code, file, broker, fmt.Sprintf(format, args...)))
}

// report is reportError if certain is set, and otherwise reportUnverified.
func (f *startupCheck) report(certain bool, code finding.Code, file, broker, format string, args ...any) {
	if certain {
		f.reportError(code, file, broker, format, args...)
	} else {
		f.reportUnverified(code, file, broker, format, args...)
	}
}

func newMismatch(severity finding.Severity, code finding.Code, file, broker, message string) finding.Finding {
	x := finding.At(code, file)
	x.Severity = severity
	x.Message = message
	x.Broker = broker
	return x
}

// isFirstLogDir reports whether this is the first of its broker's log dirs. A finding about the whole broker is
// reported only there, so that it appears once.
func (f *startupCheck) isFirstLogDir() bool { return f.Broker.Dirs[0] == f.Listing }
