package serverlog

// launchReasons are what scripts, the JVM and supervisors print around a broker.
var launchReasons = []Reason{
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JVM can't write its own log",
		Why:   "That is the directory of server.log and the GC log, and not a log dir. Create it for the broker's user, or set LOG_DIR to a writable directory.",
		recognisedBy: anyText(
			"Invalid -Xlog option",
			"Error opening log file",
			"VM warning: Cannot open file",
			"cannot create directory … /../logs' … Permission denied",
			"kafkaServer.out: Permission denied",
		),
	},
	{
		Kind:               CauseOutsideLogDirs,
		Title:              "the JVM doesn't start",
		Why:                "Check the version of Java, JAVA_HOME, and the options in KAFKA_HEAP_OPTS, KAFKA_JVM_PERFORMANCE_OPTS and KAFKA_OPTS. A path with spaces, or a download of Kafka's source instead of a release, breaks the class path.",
		causeIsInException: true, // so a reason that recognises the exception wins over this one
		recognisedBy: anyText(
			"Could not create the Java Virtual Machine",
			"Unrecognized VM option",
			"Could not find or load main class",
			"Classpath is empty",
			"Error opening zip file or JAR manifest missing",
			"processing of -javaagent failed",
			"java: not found",
			"java: No such file or directory",
			"Error occurred during initialization of VM",
			"Could not reserve enough space for",
			"The input line is too long",
			"'wmic' is not recognized",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JVM isn't compatible with the processor",
		Why:   "Use an image for this processor with a current Java. In a container on an Apple M4, add -XX:UseSVE=0 to JAVA_TOOL_OPTIONS.",
		recognisedBy: anyText(
			"SIGILL (",
			"exec format error",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JVM can't read the limits of its container",
		Why:   "This Java is too old for the host's cgroups. Use a newer image, or add -XX:-UseContainerSupport.",
		recognisedBy: anyText(
			"NullPointerException … jdk.internal.platform.",
			"\"anyController\" is null",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JMX port is already in use",
		Why:   "If a tool of Kafka fails, it has inherited the broker's JMX_PORT or agent: unset JMX_PORT, KAFKA_JMX_OPTS and KAFKA_OPTS for it. If a broker fails, another process has the port: stop that, or choose another port.",
		recognisedBy: anyText(
			"Port already in use",
			"Address already in use … jmxremote",
			"Address already in use … prometheus",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the image lacks a setting",
		Why:   "Set the environment variable, or mount the file, that the message names.",
		recognisedBy: anyText(
			"dub ensure … FAILED",
			"dub path … exists] FAILED",
			"environment variable is not set",
			"environment variable \"KAFKA",
			"is required. … KAFKA_",
			"ALLOW_PLAINTEXT_LISTENER=yes to allow",
			"is deprecated. Please use KAFKA_",
			"ERROR: No listener or advertised hostname",
			"must include a listener for",
			"missing mandatory config",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the pod doesn't get its volume",
		Why:   "kubectl describe shows the events of the pod and its claim. Another node may still hold the volume, or a Secret or ConfigMap that the pod mounts is missing. Don't delete the claim: it has the records.",
		recognisedBy: anyText(
			"Multi-Attach error",
			"FailedAttachVolume",
			"FailedMount",
			"Unable to attach or mount volumes",
			"unbound immediate PersistentVolumeClaims",
			"volume node affinity conflict",
		),
	},
	{
		Kind:  ResultOfEarlierError,
		Title: "the broker is down or not ready",
		Why: "This message comes from the broker's supervisor, such as systemd or Kubernetes. Give kafsck explain the broker's own log, " +
			"for example from kubectl logs --previous.",
		PossibleCauses: []Possibility{
			{Text: "The broker fails, and its own log says why."},
			{Text: "It is recovering its logs after an unclean shutdown, and a probe or a timeout kills it. Give it more time."},
			{Text: "The exit code is 137, and the kernel killed it for using too much memory."},
		},
		namesOnlyComponent: true, // so this is a fallback: any other reason that matches wins
		recognisedBy: anyText(
			"CrashLoopBackOff",
			"Back-off restarting failed container",
			"probe failed",
			"is unhealthy",
			"Main process exited",
			"main process exited",
			"Failed with result",
			"exited with code",
			"Could not roll pod",
			"ContainerLaunchException",
			"Error while waiting for restarted pod",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "a Kafka tool doesn't have that option",
		Why:          "Check its spelling, and that it has two dashes. --help lists the options of this release.",
		recognisedBy: anyText("is not a recognized option"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "this release of the Kafka tool uses a different option for the cluster's address",
		Why:   "Current tools take --bootstrap-server, with a broker's address. Old ones take --zookeeper or --broker-list. --help lists the options of this release.",
		recognisedBy: anyText(
			"zookeeper is not a recognized option",
			"broker-list is not a recognized option",
			"bootstrap-server is not a recognized option",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker doesn't know an argument of its start script",
		Why:   "The order is kafka-server-start.sh [-daemon] server.properties [--override NAME=VALUE]. Put -daemon before the file, and only --override after it.",
		recognisedBy: anyText(
			"is not a recognized option … Exiting Kafka",
			"is not a recognized option … getPropsFromArgs",
			"Found non argument parameters",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "Kubernetes evicted the pod for its use of the node's disk",
		Why:   "The log dir, or server.log, is in the container or an emptyDir. Put log.dirs on a persistent volume: the eviction deletes an emptyDir with its records.",
		recognisedBy: anyText(
			"low on resource: ephemeral-storage",
			"Usage of EmptyDir volume … exceeds the limit",
			"ephemeral local storage usage exceeds",
		),
	},
	{
		Kind:  Routine,
		Title: "the logger can't write server.log",
		Why:   "That file isn't in a log dir, and the broker continues: if it fails, a later error says why. Set LOG_DIR to a directory that its user may write.",
		recognisedBy: anyText(
			"Unable to create file … log4j",
			"Could not create directory … log4j",
		),
	},
}
