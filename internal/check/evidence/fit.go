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
	// for a partial copy, or for one disk of several.
	Unverified []finding.Finding
	// NoLogDir means that the configured path isn't the real log dir, but a directory above or below it. Its
	// content isn't reported then.
	NoLogDir bool
	// Nested are the subdirectories that contain another log dir. Each has a finding in Faults, so the caller
	// needn't also report that it isn't named like a partition.
	Nested []string
}

// fit is a Fit under construction. The embedded Dir is the log dir to check: Listing has its files, Broker
// describes the process that uses it, and Live means that this process is running.
type fit struct {
	Fit
	*Dir
}

const brokerDoesNotStart = "the broker does not start"

// Fit repeats the checks that a broker makes at startup before it loads the logs
// (KafkaRaftServer.initializeLogDirs, KafkaServer.startup), and when it registers with the
// controllers. A running broker has passed them all, but may still be moved to another release.
// So for a running broker it skips most checks, but not the one of the release.
func (d *Dir) Fit() Fit {
	f := &fit{Dir: d}
	if d.Broker.Mode == Graylog { // Graylog's journal is in Kafka's format, but has no ids and no cluster
		f.journal() // the only check for that case
		return f.Fit
	}
	// Either check returns false if the real log dir is above or below this directory.
	f.NoLogDir = !f.isAtRightLevel() || !f.nested()
	if f.NoLogDir {
		return f.Fit
	}
	if !d.Live { // each of these checks reports its own mismatches
		f.listedTwice()    // log.dirs names this directory twice
		f.notListed()      // log.dirs omits it
		f.access()         // the broker's user lacks permissions
		f.room()           // a disk is too full for startup
		f.formatted()      // meta.properties is missing
		f.nodeID()         // the node id differs from the configuration or the registration
		f.otherDisks()     // meta.properties conflicts with the one in another log dir
		f.clusterID()      // the cluster id differs from the one that most nodes have
		f.voterID()        // the quorum knows this controller by another directory id
		f.staticVoters()   // controller.quorum.voters has changed since the last run
		f.quorumState()    // a controller has lost its quorum-state file
		f.missingDisk()    // partitions are assigned to a disk that isn't in log.dirs
		f.lostID()         // meta.properties no longer has its directory.id
		f.wiped()          // the log dir is empty, but should hold the only replica of some partitions
		f.metadataPlace()  // the metadata log is outside of metadata.log.dir
		f.unknownRecords() // the metadata log has record types that its metadata.version lacks
	}
	if f.modeMatches() && !d.Live { // the log dir and the broker agree on ZooKeeper or KRaft
		f.metadataLog() // a node that needs a metadata log has none
	}
	f.release() // the release that the user named can't use the cluster's metadata
	return f.Fit
}

// reportError adds a mismatch that is certain. broker says what the broker does because of it.
func (f *fit) reportError(code finding.Code, file, broker, format string, args ...any) {
	f.Faults = append(f.Faults, newMismatch(finding.Error, code, file, broker, fmt.Sprintf(format, args...)))
}

// reportUnverified adds a warning about a mismatch that the files can neither confirm nor rule out.
func (f *fit) reportUnverified(code finding.Code, file, broker, format string, args ...any) {
	f.Unverified = append(f.Unverified, newMismatch(finding.Warning, code, file, broker, fmt.Sprintf(format, args...)))
}

// report is reportError if certain is set, and otherwise reportUnverified.
func (f *fit) report(certain bool, code finding.Code, file, broker, format string, args ...any) {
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
func (f *fit) isFirstLogDir() bool { return f.Broker.Dirs[0] == f.Listing }
