package serverlog

import (
	"regexp"
	"slices"
	"strings"
)

// This file follows how far each startup has come, because that decides what its messages mean. An error that startup
// got past didn't stop it, and an error after a signal is usually caused by the shutdown.

// stage is how far a run has come.
type stage uint8

const (
	stageUnknown   stage = iota // the text doesn't have the beginning of the run
	stageLaunching              // before the broker loads its logs; with KRaft, it waits for the controllers here
	stageLoading
	stageLoaded
	stageUp
)

// progress is what is known about the current run.
type progress struct {
	stage     stage
	logDirs   Place // those that the broker loads
	signalled bool  // something has told the broker to stop
	// interrupted means that the signal came during startup. The stage may still advance afterwards.
	interrupted bool
}

func (p *progress) isUp() bool       { return p.stage == stageUp }
func (p *progress) isStarting() bool { return p.stage != stageUnknown && p.stage != stageUp }

// followStartup notes an entry that shows the progress of a run. reason is the entry's own, or nil.
func (h *history) followStartup(e *entry, reason *Reason) {
	switch {
	case has(e.text, "kafka:type=kafka.Log4jController"), has(e.text, "Registered signal handlers"):
		h.beginRun() // these are the first lines that a starting broker logs
	case has(e.text, "Terminating process due to"):
		h.receiveSignal(e)
	case reason == &recovering:
		h.continueLoading(e)
		h.dropCauses(&loading) // it says less
	case hasAny(e.text, "Loading logs", "Completed load of Log("):
		h.continueLoading(e)
	case has(e.text, "Logs loading complete"), has(e.text, "Loaded ") && has(e.text, " logs in "):
		h.enter(stageLoaded)
	case has(e.text, "Kafka Server started"), has(e.text, "[KafkaServer id=") && has(e.text, "] started"):
		h.started = h.run
		h.enter(stageUp)
	}
}

// beginRun notes a broker startup. If the start script has just failed to format the log dirs, that error
// belongs to the new run.
func (h *history) beginRun() {
	h.run++
	if c := h.newest; c != nil && c.brokerMayStillStart && !h.isUp() {
		c.run = h.run
	} else {
		h.newest = nil
	}
	h.progress = progress{stage: stageLaunching}
}

// enter notes that startup has reached a stage, and so has got past the messages before it.
func (h *history) enter(next stage) {
	h.stage = next
	h.dropCauses(&loading, &recovering)
	for _, c := range h.causes {
		if c.run == h.run && !c.outlastsProgress() {
			c.passed = true
		}
	}
}

// continueLoading notes an entry which shows that the broker is loading its logs.
func (h *history) continueLoading(e *entry) {
	if h.stage != stageLoading {
		h.enter(stageLoading)
		h.logDirs = loadedLogDirs(e.text)
		h.addStartupCause(&loading, e)
		return
	}
	// Several threads load the logs, so one of them can go on after a known error, such as a full heap, has hit another.
	for _, c := range h.causes {
		if c.run == h.run && !c.outlastsProgress() && c.rank() > rankError {
			c.passed = true
		}
	}
}

// outlastsProgress reports whether a message still matters when startup continues after it. For example, a broker with
// several log dirs starts without the one that has failed.
func (c *Cause) outlastsProgress() bool {
	if c.brokerMayStillStart {
		return false
	}
	return c.Kind == CauseInLogDirs || c.fatal || c.hitsLoading
}

// receiveSignal notes that something has told the broker to stop. That is only a cause during startup.
func (h *history) receiveSignal(e *entry) {
	switch {
	case h.stage == stageLoading:
		h.dropCauses(&loading)
		h.addStartupCause(&stoppedWhileLoading, e)
	case h.isStarting():
		h.addStartupCause(&stoppedWhileStarting, e)
	}
	h.signalled = true
	h.interrupted = h.interrupted || h.isStarting()
}

// followsFromSignal reports whether a message is only a consequence of an interrupted startup. Damage that the broker
// still finds in its files is not.
func (h *history) followsFromSignal(reason *Reason) bool {
	return h.interrupted && !reason.showsFaultOfLogDirs()
}

// addStartupCause adds a cause that no single message shows. e is the entry to quote.
func (h *history) addStartupCause(reason *Reason, e *entry) {
	if !h.followsFromSignal(reason) {
		h.addToCause(reason, e, rootLine(e.text))
		h.newest.Place = h.logDirs
	}
}

func (h *history) dropCauses(reasons ...*Reason) {
	h.causes = slices.DeleteFunc(h.causes, func(c *Cause) bool { return slices.Contains(reasons, c.Reason) })
}

// loadingLogDirs matches "[/a, /b]", and "ArraySeq(/a, /b)" of the releases that print a Scala collection.
var loadingLogDirs = regexp.MustCompile(`Loading logs from log dirs \w*[\[(]([^\])\n]+)[\])]`)

// loadedLogDirs returns the log dirs that a message about the loading of logs names.
func loadedLogDirs(text []byte) Place {
	if m := loadingLogDirs.FindSubmatch(text); m != nil {
		dirs := strings.Split(string(m[1]), ", ")
		return Place{LogDir: dirs[0], MoreLogDirs: dirs[1:]}
	}
	var named Place
	named.fillPlaceFrom(text)
	return Place{LogDir: named.LogDir}
}
