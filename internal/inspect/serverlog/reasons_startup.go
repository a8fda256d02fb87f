package serverlog

// These reasons describe a startup that hasn't finished. startup.go decides when they apply.

const giveItTime = "Give the broker time to start and to stop, and raise num.recovery.threads.per.data.dir."

var showStartupWork = onLogDirs("see how much data startup must read", "recovery")

var loading = Reason{
	Kind:  Routine,
	Title: "the broker is starting, and hasn't loaded all its logs yet",
	Why: "Loading takes long if there are many segments, or if their indexes are missing. " +
		"If the broker is no longer running, a probe, a timeout or its memory limit may have killed it. " + giveItTime,
	nextCommand: showStartupWork,
}

var recovering = Reason{
	Kind:  Routine,
	Title: "the broker is recovering its logs after an unclean shutdown",
	Why: "The broker reads all unflushed segments, which can take hours. " +
		"If a probe or a timeout kills the broker meanwhile, recovery begins again. " + giveItTime,
	nextCommand: showStartupWork,
	recognisedBy: anyText(
		"INFO Recovering unflushed segment",
		"INFO since no clean shutdown file was found",
	),
}

var recoveringMetadata = Reason{
	Kind:  Routine,
	Title: "the node checks its metadata log",
	Why:   "A KRaft node does that at every startup, even after a clean shutdown.",
}

var stoppedWhileLoading = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "a signal stopped the broker while it loaded its logs at startup",
	Why: "Unless you stopped it yourself, a liveness probe or a startup timeout probably did. " +
		"An unfinished recovery begins again at the next startup, so the broker may never come up. " + giveItTime,
	nextCommand: showStartupWork,
}

// stoppedWhileStarting is Routine, so that it doesn't hide what the broker was waiting for.
var stoppedWhileStarting = Reason{
	Kind:  Routine,
	Title: "a signal stopped the broker before it had started",
	Why: "Unless you stopped it yourself, a liveness probe or a startup timeout probably did. " +
		"Give the broker more time, and check that it can reach its controllers or ZooKeeper.",
}
