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
	// NoLogDir means that the configuration names the wrong directory, so its content isn't reported.
	NoLogDir bool
	// Nested are the subdirectories that hold a log dir. Their names aren't reported separately.
	Nested []string
}

// fit is a Fit under construction.
type fit struct {
	Fit
	*Dir
}

const brokerDoesNotStart = "the broker does not start"

// Fit repeats the checks that a broker makes at startup before it loads the logs
// (KafkaRaftServer.initializeLogDirs, KafkaServer.startup), and when it registers with the
// controllers. A running broker has passed them all, but may still be moved to another release.
func (d *Dir) Fit() Fit {
	f := &fit{Dir: d}
	if d.Broker.Mode == Graylog { // Graylog's journal is in Kafka's format, but has no ids and no cluster
		f.journal()
		return f.Fit
	}
	// Either check returns false if the real log dir is above or below this directory.
	f.NoLogDir = !f.isAtRightLevel() || !f.nested()
	if f.NoLogDir {
		return f.Fit
	}
	if !d.Live { // each of these checks reports its own mismatches
		f.listedTwice()
		f.notListed()
		f.access()
		f.room()
		f.formatted()
		f.nodeID()
		f.otherDisks()
		f.clusterID()
		f.voterID()
		f.staticVoters()
		f.quorumState()
		f.missingDisk()
		f.lostID()
		f.wiped()
		f.metadataPlace()
		f.unknownRecords()
	}
	if f.modeMatches() && !d.Live { // the log dir and the broker agree on ZooKeeper or KRaft
		f.metadataLog()
	}
	f.release()
	return f.Fit
}

// report adds an error to Faults if certain is set, and otherwise a warning to Unverified. broker says
// what the broker does because of the mismatch.
func (f *fit) report(certain bool, code finding.Code, file, broker, format string, args ...any) {
	x := finding.At(code, file)
	x.Message, x.Broker = fmt.Sprintf(format, args...), broker
	if certain {
		x.Severity = finding.Error
		f.Faults = append(f.Faults, x)
	} else {
		x.Severity = finding.Warning
		f.Unverified = append(f.Unverified, x)
	}
}

// isFirstLogDir reports whether this log dir gets the findings that concern its whole broker.
func (f *fit) isFirstLogDir() bool { return f.Broker.Dirs[0] == f.Listing }
