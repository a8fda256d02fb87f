package serverlog

import "github.com/kafsck/kafsck/internal/finding"

const giveVolume = "Give it to the broker's user with chown -R (1001 for Bitnami, 1000 for Confluent and Apache), or in Kubernetes with fsGroup. With SELinux, mount it with :z."

// systemReasons are about what the operating system reports, or finds in a log dir.
var systemReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Code:  finding.IOError,
		Title: "the disk or its file system reports an error",
		Why:   "Look at dmesg first. Copy what you need before you repair the file system or replace the disk.",
		PossibleCauses: []Possibility{
			{finding.IOError, "The disk fails, or the file system is damaged."},
			{Text: "A network or cloud volume was detached or didn't answer. Mount it again; the check then finds nothing."},
		},
		recognisedBy: []finding.Message{
			{Exception: "IOException", Text: "Input/output error"},
			{Exception: "IOException", Text: "Structure needs cleaning"},
			{Text: "IOException: No such device"},
			{Text: "No such device … FileSystemException"},
			{Text: "(No such device"},
			{Text: "I/O error, dev "},
			{Text: "EXT4-fs error"},
			{Text: "run xfs_repair"},
			{Text: "Buffer I/O error on"},
			{Text: "Bad message … FileSystemException"},
			{Text: "SyncFailedException"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the broker can't write a mapped index",
		Why:   "Java reports that as an InternalError, often a little later and in other code.",
		PossibleCauses: []Possibility{
			{Text: "The disk is full. Grow the volume, or free space; don't delete segments by hand."},
			{Text: "The disk fails, or a network volume was lost. dmesg shows that."},
		},
		nextCommand: onLogDirs("see whether the disk is full, and what you can delete", "usage"),
		recognisedBy: []finding.Message{
			{Exception: "InternalError", Text: "a fault occurred in … unsafe memory access"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.OwnerMismatch,
		Title: "the broker can't create a log dir",
		Why:   "Check the path in log.dirs, and who owns its parent.",
		PossibleCauses: []Possibility{
			{finding.OwnerMismatch, "The broker's user isn't allowed to write the parent, so create the log dir yourself. " + giveVolume},
			{finding.LogDirMissing, "The disk isn't mounted, or the path is wrong."},
		},
		nextCommand: showOwnerOfParent,
		recognisedBy: []finding.Message{
			{Exception: "IOException", Text: "Failed to create data directory"},
			{Text: "Unable to create storage directory"},
			{Text: "No such directory as"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.OwnerMismatch,
		Title: "the broker can't enter a log dir",
		Why:   "Check the path in log.dirs, and who owns it.",
		PossibleCauses: []Possibility{
			{finding.OwnerMismatch, "The broker's user isn't allowed to read it. " + giveVolume},
			{finding.LogDirMissing, "The path is wrong, and names a file."},
		},
		nextCommand:  showOwner,
		recognisedBy: []finding.Message{{Exception: "IOException", Text: "is not a readable log directory"}},
	},
	{
		Kind:       CauseInLogDirs,
		Code:       finding.OwnerMismatch,
		Title:      "the broker can't create or open the .lock of a log dir",
		Why:        "The .lock file is the first file that a broker writes in a log dir.",
		askUserFor: theStackTrace, // added to Why if the entry comes without its exception
		PossibleCauses: []Possibility{
			{finding.OwnerMismatch, "The directory or its .lock belongs to root, as a new volume does. " + giveVolume},
			{Text: "The volume is read-only or full, or its file system has no locks."},
		},
		causeIsInException: true, // the message only says what failed, so a match on its exception takes precedence
		nextCommand:        showOwner,
		recognisedBy:       anyText("Disk error while locking directory"),
	},
	{
		Kind:        CauseInLogDirs,
		Code:        finding.OwnerMismatch,
		Title:       "the container's user isn't allowed to write its volume",
		Why:         "A new volume or a directory of the host belongs to root. " + giveVolume,
		nextCommand: showOwner,
		recognisedBy: anyText(
			"dub path … writable] FAILED",
			"cannot create directory … Permission denied",
			"can't create directory … Permission denied",
			"cannot create regular file … Permission denied",
			"cannot touch … Permission denied",
			"changing ownership of … Operation not permitted",
			"Cannot create directory … Permission denied",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.MetaPropertiesMalformed,
		Title: "the broker can't read a meta.properties",
		Why:   "The broker takes that log dir offline. The first error about the file says why.",
		PossibleCauses: []Possibility{
			{finding.MetaPropertiesMalformed, "The file is empty or malformed, often after a full disk."},
			{finding.OwnerMismatch, "The broker's user isn't allowed to read it."},
			{finding.IOError, "The disk fails, or isn't mounted."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"Error while reading meta.properties",
			"Failed to read meta.properties",
			"Fail to read meta.properties",
			"Failed to load … during broker startup",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.FileName,
		Title: "the log dir has a directory that is not a partition",
		Why:   "Kafka treats every directory in a log dir as a partition, and doesn't start.",
		PossibleCauses: []Possibility{
			{finding.FileName, "It is lost+found, a backup or another program's directory. Move it out of the log dir. For a new volume, set log.dirs to a subdirectory."},
			{finding.LogDirsWrong, "That directory contains the partitions: log.dirs names the parent of the real log dir. Correct log.dirs, and move nothing."},
		},
		recognisedBy: anyText("is not in the form of topic-partition"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.PartitionMetadataMalformed,
		Title: "a partition has no topic id",
		Why:   "KRaft needs the id from its partition.metadata, and doesn't start without it.",
		PossibleCauses: []Possibility{
			{finding.PartitionMetadataMalformed, "A crash or a full disk left the file empty or missing, or a copy left it out."},
			{finding.ModeMismatch, "The partition is from a broker with ZooKeeper, and was never migrated or belongs to a deleted topic."},
		},
		recognisedBy: anyText("does not have a topic ID, which is not allowed"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.LogDirUnformatted,
		Title: "the broker doesn't find a meta.properties",
		Why:   "With ZooKeeper, a new log dir has none, and the broker writes it. KRaft needs the file.",
		PossibleCauses: []Possibility{
			{finding.LogDirUnformatted, "The log dir is new, its disk isn't mounted, or a job that cleans /tmp deleted the file. Don't format a log dir that has partitions."},
			{Text: "An embedded broker fails at its first startup: kafka-clients has another version than the server's jar. Use the same for both."},
		},
		recognisedBy: anyText(
			"NoSuchFileException … meta.properties",
			"meta.properties (No such file or directory) … BrokerMetadataCheckpoint",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.MetaPropertiesConflict,
		Title: "the log dirs have different meta.properties",
		Why:   "The message lists them. Compare the values.",
		PossibleCauses: []Possibility{
			{Text: "Only directory.id differs: this release is older than 3.7, and a newer one wrote the files. Run the newer release, or remove that line from each file."},
			{finding.MetaPropertiesConflict, "node.id or cluster.id differs: a disk of another broker or cluster is mounted."},
		},
		recognisedBy: anyText("is not consistent across log.dirs … directory.id="),
	},
}
