package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// machineReasons are about the machine and the configuration.
//
// kafsck explain prints a reason if an entry of a server.log matches one of its texts.
// In a text, " … " separates parts that must all occur in the entry. If several of these texts match a line, the
// one with the most parts wins, and then the longest: "OutOfMemoryError: Metaspace" wins over "OutOfMemoryError".
//
// An Exception without a Text is searched for in the log, but loses against any text. With a Text, only the text must
// match, and the Exception just lets the user look the reason up by that name.
var machineReasons = []Reason{
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the broker has reached its limit of open files",
		Why:          "Each segment and each connection needs a file descriptor. Raise the limit with ulimit -n, or with LimitNOFILE under systemd. The current limit is in /proc/PID/limits. If it is already high, use lsof to see whether tiny segments or leaked connections use it up.",
		recognisedBy: []finding.Message{{Exception: "IOException", Text: "Too many open files"}},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker has reached its limit of memory maps",
		Why:   "Each segment needs two memory maps. Raise vm.max_map_count. A 32-bit JVM runs out of addresses long before that limit.",
		recognisedBy: []finding.Message{
			{Exception: "OutOfMemoryError", Text: "Map failed"},
			{Text: "IOException: Map failed"},
			{Text: "Attempt to allocate stack guard pages failed"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the machine has no memory or thread left for the JVM",
		Why:   "Check the limits of the container, ulimit -u and vm.max_map_count, or lower -Xmx.",
		recognisedBy: anyText(
			"insufficient memory for the Java Runtime Environment",
			"Cannot allocate memory",
			"OutOfMemoryError … unable to create … native thread",
			"OOMKilled",
			"Killed process … (java)",
			"Native memory allocation",
			"Memory cgroup out of memory",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JVM is out of memory",
		Why:   "The stack trace shows what asked for the memory.",
		PossibleCauses: []Possibility{
			{Text: "The heap is too small. Raise -Xmx in KAFKA_HEAP_OPTS."},
			{Text: "The trace has NetworkReceive: one side speaks TLS and the other doesn't. Correct the client's security.protocol or port."},
		},
		recognisedBy: []finding.Message{
			{Exception: "OutOfMemoryError"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JVM has no room for more classes",
		Why:   "A larger heap doesn't help. Raise -XX:MaxMetaspaceSize or -XX:CompressedClassSpaceSize, or load fewer plugins.",
		recognisedBy: anyText(
			"OutOfMemoryError: Metaspace",
			"OutOfMemoryError: Compressed class space",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the JVM is out of direct memory",
		Why:   "Reads and writes of sockets and files use it, in buffers as large as the request.",
		PossibleCauses: []Possibility{
			{Text: "The limit is too low for the requests. Raise -XX:MaxDirectMemorySize, which is -Xmx by default, or lower the sizes of fetches."},
			{Text: "The size is about 369 million bytes: a client speaks TLS to a plain listener. Correct the client, and don't raise socket.request.max.bytes."},
		},
		recognisedBy: anyText(
			"OutOfMemoryError: Direct buffer memory",
			"OutOfMemoryError: Cannot reserve",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the log cleaner's buffer doesn't fit into the heap",
		Why:          "Startup allocates log.cleaner.dedupe.buffer.size, 128 MiB by default. Lower it, or raise -Xmx in KAFKA_HEAP_OPTS. Each cleaner thread must get less than 2 GiB of it.",
		recognisedBy: anyText("OutOfMemoryError … SkimpyOffsetMap"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker can't listen on its address",
		Why: "Another process has the port, often a broker that is still running. " +
			"Or this machine doesn't have or can't resolve the address: put a public address into advertised.listeners, " +
			"and not into listeners.",
		recognisedBy: []finding.Message{
			{Exception: "BindException", Text: "Address already in use"},
			{Exception: "BindException", Text: "Socket server failed to bind"},
			{Exception: "BindException", Text: "Cannot assign requested address"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker can't resolve a host name that it needs to start",
		Why:   "Add the name in the message to DNS or /etc/hosts, or correct it in listeners, zookeeper.connect or controller.quorum.voters.",
		recognisedBy: anyText(
			"UnknownHostException … Fatal error during",
			"UnknownHostException … Encountered fatal fault",
			"UnknownHostException … due to fatal exception",
			"UnknownHostException … getLocalHost",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the configuration is wrong",
		Why:   "Correct the setting that the message names.",
		recognisedBy: []finding.Message{
			{Exception: "ConfigException"},
			{Text: "Missing required configuration"},
			{Text: "IllegalArgumentException … KafkaConfig.validate"},
			{Exception: "InvalidConfigurationException"},
			{Text: "Invalid max index size"},
			{Text: "Log cleaner threads"},
			{Text: "Cannot use more than 2G of cleaner buffer space"},
			{Text: "is only supported for testing"},
			{Text: "Tiered Storage functionality is disabled"},
			{Text: "No enum constant … SecurityProtocol"},
			{Text: "InvalidPathException"},
			{Text: "Log dir … is not found in the config"},
			{Text: "requirement failed: … listener"},
			{Text: "requirement failed: … log.dirs"},
			{Text: "requirement failed: … KafkaConfig"},
			{Text: "Exception … kafka.server.KafkaConfig."},
			{Text: "requirement failed: … process.roles"},
			{Text: "requirement failed: … node.id"},
			{Text: "requirement failed: … broker.id"},
			{Text: "requirement failed: … controller.quorum"},
			{Text: "requirement failed: … inter.broker"},
			{Text: "requirement failed: … must be equal or greater than"},
			{Text: "Error creating broker listeners from"},
			{Text: "No security protocol defined for listener"},
			{Text: "to a broker endpoint"},
			{Text: "is not a valid version"},
			{Text: "No broker ID found"},
			{Text: "Malformed \\uxxxx encoding"},
			{Text: "Configured end points … are already registered"},
			{Text: "No controller listeners found"},
			{Text: "Tiered storage is supported only with versions"},
			{Text: "Tiered storage is not supported with multiple log dirs"},
			{Text: "Unable to find inter-broker listener"},
			{Text: "Unknown compression name"},
			{Text: "doesn't support given compression level"},
			{Text: "No log directories found in the configuration"},
			{Text: "The node.id must be set to a non-negative"},
			{Text: "You must specify a valid non-negative node ID"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the Java version or a library is incompatible",
		Why: "Check the version of Java, that the class path has each library in one compatible version, " +
			"and the classes that the configuration names. The libraries for snappy and zstd need a temporary directory in " +
			"which programs may run.",
		recognisedBy: []finding.Message{
			{Exception: "UnsupportedClassVersionError"},
			{Exception: "UnsatisfiedLinkError"},
			{Exception: "NoClassDefFoundError"},
			{Exception: "NoSuchMethodError"},
			{Exception: "ClassNotFoundException"},
			{Exception: "NoSuchFieldError"},
			{Exception: "AbstractMethodError"},
			{Exception: "IncompatibleClassChangeError"},
			{Exception: "InaccessibleObjectException"},
			{Text: "FAILED_TO_LOAD_NATIVE_LIBRARY"},
			{Text: "buggy lz4-java library"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a key store or a login can't be loaded",
		Why:   "Check the ssl and sasl settings, and the files that they name.",
		recognisedBy: []finding.Message{
			{Text: "Failed to load SSL keystore"},
			{Text: "Exception … Failed to load SSL keystore"},
			{Exception: "LoginException"},
			{Text: "entry in the JAAS configuration"},
			{Text: "JAAS login context"},
			{Text: "Modification time of key store"},
			{Text: "Keystore was tampered with"},
			{Text: "keystore password was incorrect"},
			{Text: "Failed to load PEM SSL"},
			{Text: "Invalid PEM"},
			{Text: "UnrecoverableKeyException"},
			{Text: "KrbException"},
			{Text: "No serviceName defined"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker's id is still registered",
		Why:   "Another broker has the same id, or the session of the last run hasn't expired. Wait half a minute, and start again.",
		recognisedBy: []finding.Message{
			{Exception: "NodeExistsException", Text: "KeeperErrorCode = NodeExists"},
			{Text: "KeeperErrorCode = NodeExists for /brokers/ids/"},
			{Text: "Error while creating ephemeral at /brokers/ids"},
			{Exception: "DuplicateBrokerRegistrationException"},
			{Text: "DUPLICATE_BROKER_REGISTRATION"},
			{Text: "A broker is already registered on the path"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the configuration names neither ZooKeeper nor KRaft",
		Why:   "Check that the broker reads the right file, and that it is complete. Set process.roles for KRaft, or zookeeper.connect for ZooKeeper. Kafka 4.0 and later have only KRaft. If the log dirs are from a cluster with ZooKeeper, don't format them: go back to the old release, and migrate with 3.9.",
		recognisedBy: anyText(
			"Missing required configuration … zookeeper.connect",
			"Missing required configuration … process.roles",
			"Kafka haven't been configured to work in either Raft or Zookeper mode",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the system refuses an option of a socket",
		Why:   "If the broker was accepting a connection, the client had closed it already. That is harmless, and common with health checks on macOS and Solaris. Otherwise check the address, and whether it is IPv4 or IPv6.",
		recognisedBy: anyText(
			"Invalid argument … IOException … sun.nio.ch.Net.",
			"SocketException: Invalid argument",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "Java lacks an algorithm that Kafka needs",
		Why:   "The message names the algorithm.",
		PossibleCauses: []Possibility{
			{Text: "It is MD5: the cleaner needs that, and the FIPS mode forbids it. Turn that mode off for the broker."},
			{Text: "It is one of TLS or SASL: an ssl or sasl setting is wrong, a key store can't be read, or this Java is too old for it."},
		},
		recognisedBy: []finding.Message{
			{Exception: "NoSuchAlgorithmException"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker would advertise the address 0.0.0.0",
		Why:   "A listener that isn't in advertised.listeners is advertised as it is in listeners; in 3.9.0 the controller's too. Write it without a host, as in CONTROLLER://:9093, or advertise a real name for it.",
		recognisedBy: anyText(
			"cannot use the nonroutable meta-address",
			"requirement failed: … advertised.listeners … nonroutable meta-address",
		),
	},
}
