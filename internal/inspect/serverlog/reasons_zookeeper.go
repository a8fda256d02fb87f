package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// zooKeeperReasons are about a cluster that keeps its metadata in ZooKeeper.
var zooKeeperReasons = []Reason{
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker can't reach ZooKeeper",
		Why:   "Check zookeeper.connect, that its names resolve, and that a majority of the ensemble is running. If ZooKeeper is down, read its log.",
		recognisedBy: []finding.Message{
			{Exception: "ZooKeeperClientTimeoutException", Text: "Timed out waiting for connection while in state"},
			{Exception: "ZkTimeoutException", Text: "Unable to connect to zookeeper"},
			{Text: "KeeperErrorCode = ConnectionLoss"},
			{Text: "closing socket connection and attempting reconnect"},
			{Text: "Closing socket connection. Attempting reconnect"},
			{Text: "UnknownHostException … StaticHostProvider … org.apache.zookeeper."},
			{Text: "Unable to resolve address"},
			{Text: "Unable to canonicalize address"},
			{Text: "Timed out waiting for connection to Zookeeper"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker lost its session with ZooKeeper",
		Why:   "A long garbage collection, a slow disk of ZooKeeper or the network kept it silent for zookeeper.session.timeout.ms. It registers again. If an old release then keeps logging that its zkVersion differs, restart that broker.",
		recognisedBy: []finding.Message{
			{Exception: "SessionExpiredException"},
			{Text: "Cached zkVersion"},
			{Text: "Client session timed out, have not heard from server"},
			{Text: "zookeeper state changed (Expired)"},
			{Exception: "ControllerMovedException"},
			{Exception: "ZooKeeperClientExpiredException"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "ZooKeeper and the broker disagree about the login",
		Why:   "Check the Client section of the JAAS file, zookeeper.set.acl, and the ACLs of the path. If ZooKeeper needs no login, the broker continues; zookeeper.sasl.client=false silences it.",
		recognisedBy: []finding.Message{
			{Exception: "NoAuthException"},
			{Text: "KeeperErrorCode = NoAuth"},
			{Text: "KeeperErrorCode = AuthFailed"},
			{Text: "KeeperErrorCode = InvalidACL"},
			{Text: "LoginException … Will continue connection to Zookeeper"},
			{Text: "verification of the JAAS login file failed"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "ZooKeeper lacks a path that Kafka expects",
		Why:   "zookeeper.connect has another chroot than before, the topic or broker is gone, or ZooKeeper has lost its data. In the last case restore it before you start brokers.",
		// The message says what failed but not why, so a more specific reason for the same entry wins.
		causeIsInException: true,
		recognisedBy: []finding.Message{
			{Exception: "NoNodeException"},
			{Text: "KeeperErrorCode = NoNode"},
		},
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "a path exists in ZooKeeper already",
		Why:          "Brokers and tools try to create their paths each time, so that is most often harmless. If the program fails, another one has made the same change, or is still making it.",
		recognisedBy: anyText("KeeperErrorCode = NodeExists for /"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a response from ZooKeeper is too large",
		Why:   "Raise jute.maxbuffer on the brokers and on ZooKeeper. If the length is absurd, the port isn't ZooKeeper's, or only one side speaks TLS.",
		recognisedBy: anyText(
			"Packet len … is out of range",
			"Unreasonable length",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "ZooKeeper's disk is slow",
		Why:          "Brokers then lose their sessions. Give dataLogDir a disk of its own.",
		recognisedBy: anyText("fsync-ing the write ahead log"),
	},
	{
		Kind:         Routine,
		Title:        "the broker's login at ZooKeeper failed",
		Why:          "The broker continues without a login. If ZooKeeper needs a login, correct the Client section of the JAAS file. Otherwise set zookeeper.sasl.client=false.",
		recognisedBy: anyText("] Auth failed"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "ZooKeeper can't read a record of its own files",
		Why:   "These are not Kafka's files. Copy dataDir before you change it. If a majority of the ensemble is running, this member can fetch their data again.",
		PossibleCauses: []Possibility{
			{Text: "A crash, a full disk or a network file system damaged the newest log or snapshot in version-2."},
			{Text: "The length is a few million: a transaction exceeds jute.maxbuffer. Raise it."},
		},
		recognisedBy: anyText(
			"Unreasonable length … zookeeper.server.persistence.",
			"CRC check failed … zookeeper.server.persistence.",
		),
	},
}
