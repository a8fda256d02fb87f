package evidence

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
)

// Fit is how a log dir suits the broker that starts on it. Its files may all be intact.
type Fit struct {
	// Faults are what the files prove.
	Faults []finding.Finding
	// Unverified findings hold only if a broker starts on just the given files: they are no faults
	// of a partial copy, or of one disk among several.
	Unverified []finding.Finding
	// NoLogDir means that the configuration names the wrong directory: its content is no fault.
	NoLogDir bool
	// Nested are the directories in it that hold a log dir. Their names are no fault of their own.
	Nested []string
}

// fit is a Fit under construction.
type fit struct {
	Fit
	*Dir
}

const noStart = "the broker does not start"

// Fit follows a start up to the loading of the logs (KafkaRaftServer.initializeLogDirs,
// KafkaServer.startup), and through the registration with the controllers. A broker that
// is running has passed all of it, but may still be moved to another release.
func (d *Dir) Fit() Fit {
	f := &fit{Dir: d}
	if d.Broker.Mode == Graylog {
		f.journal()
		return f.Fit
	}
	f.NoLogDir = !f.level() || !f.nested()
	if f.NoLogDir {
		return f.Fit
	}
	if !d.Live {
		f.twice()
		f.leftOut()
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
	if f.mode() && !d.Live {
		f.metadataLog()
	}
	f.release()
	return f.Fit
}

// report adds an error if sure is set, and else a warning to the doubts.
func (f *fit) report(sure bool, code finding.Code, file, broker, format string, args ...any) {
	x := finding.At(code, file)
	x.Message, x.Broker = fmt.Sprintf(format, args...), broker
	if sure {
		x.Severity = finding.Error
		f.Faults = append(f.Faults, x)
	} else {
		x.Severity = finding.Warning
		f.Unverified = append(f.Unverified, x)
	}
}

// first reports whether this log dir gets the findings that concern its whole broker.
func (f *fit) first() bool { return f.Broker.Dirs[0] == f.Listing }
