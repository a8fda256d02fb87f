package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// fileReasons are about files that the broker can't use, whatever is in them.
var fileReasons = []Reason{
	{
		Kind:             CauseInLogDirs,
		Title:            "the disk is full",
		recheckInContext: diskFull, // another reason applies if the entry names a file outside the log dirs
		Why:              "The disk has no free bytes or inodes, so the broker takes the log dir offline. Grow the volume, or free some space. Don't delete segments by hand.",
		nextCommand:      onLogDirs("see what fills the disk, and what you can delete", "usage"),
		recognisedBy: []finding.Message{
			{Exception: "IOException", Text: "No space left on device"},
			{Exception: "IOException", Text: "Disk quota exceeded"},
			{Exception: "IOException", Text: "There is not enough space on the disk"},
			{Text: "Insufficient disk space"},
			{Text: "设备上没有空间"},
			{Text: "磁盘空间不足"},
			{Text: "kein Speicherplatz mehr"},
			{Text: "Aucun espace disponible"},
			{Text: "No queda espacio"},
			{Text: "не осталось свободного места"},
			{Text: "no space left on device"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a file of the log dir has vanished",
		Why:   "The broker expected the file or its directory, and didn't find it.",
		PossibleCauses: []Possibility{
			{Text: "Another program deletes files while the broker runs, such as a job that cleans /tmp or a rotation of *.log, or a disk was unmounted. Keep log.dirs out of /tmp. In a test: the temporary directory was deleted before the broker stopped."},
			{Text: "The log dir is on a Windows share, such as Azure Files, which can't make a file again while its old version is open. Use a block device."},
			{Text: "The broker itself deleted, compacted or moved the segment at that moment, which is a bug in Kafka. If the check of the files finds nothing, restart the broker."},
		},
		recognisedBy: []finding.Message{
			{Exception: "NoSuchFileException", Text: "NoSuchFileException … in dir"},
			{Exception: "NoSuchFileException", Text: "NoSuchFileException: / … /0000"},
			{Exception: "FileNotFoundException", Text: "(No such file or directory) … Error while"},
			{Text: "NoSuchFileException … -checkpoint"},
			{Text: "NoSuchFileException … __cluster_metadata-0"},
			{Text: "(No such file or directory) … /0000"},
			{Text: "(No such file or directory) … -checkpoint"},
			{Text: "Halting writes to offset checkpoint file"},
			{Text: "(The system cannot find the … -checkpoint"},
			{Text: "(The system cannot find the … \\0000"},
			{Text: "NoSuchFileException … \\0000"},
			{Text: "Halting writes to checkpoint file"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "another process has locked the log dir",
		Why:   "To find that process, run lsof or fuser on the log dir's .lock file. Don't delete .lock: two brokers would then write the same files.",
		PossibleCauses: []Possibility{
			{Text: "A broker is still running on the log dir, or is still stopping. Stop that process, or wait for it."},
			{Text: "Two brokers or pods have the same log.dirs or volume. Give each its own."},
			{Text: "An NFS server keeps the lock of a machine that died, or an earlier start in the same JVM failed and kept the lock."},
		},
		recognisedBy: []finding.Message{
			{Text: "Failed to acquire lock on file .lock"},
		},
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "this JVM has locked the directory already",
		Why:          "Two embedded brokers or Streams instances share a directory, or an earlier one in this JVM wasn't closed. Give each its own directory, or restart the JVM.",
		recognisedBy: []finding.Message{{Exception: "OverlappingFileLockException"}},
	},
	{
		Kind:  CauseInLogDirs,
		Title: "Graylog can't lock its journal",
		Why:   "Graylog tries again after a failed startup, and then finds the lock that it took itself. So this message often hides the first error of the log.",
		PossibleCauses: []Possibility{
			{finding.FileName, "The journal's directory has a foreign directory, such as lost+found. Set message_journal_dir to a subdirectory."},
			{Text: "A full disk or a crash has damaged a file of the journal, or Graylog's user isn't allowed to write it."},
			{Text: "Another Graylog is still running. If the check of the files finds nothing, stop that process."},
		},
		recognisedBy: anyText(
			"Failed to acquire lock on file .lock … graylog",
			"Failed to acquire lock on file .lock … journal",
		),
	},
	{
		Kind:             CauseOutsideLogDirs,
		Title:            "Windows can't rename or delete an open file",
		recheckInContext: openOnWindows, // another reason applies to a directory, and while the broker loads its logs
		Why: "Kafka itself has the file open or mapped while retention, compaction or the deletion of a topic renames it. Less often, " +
			"a virus scanner or a second broker has it open. Run the broker on Linux, " +
			"in WSL or in a container, with its log dirs on a Linux file system. Until then, " +
			"set log.retention.ms=-1 and log.cleaner.enable=false, and delete no topic.",
		recognisedBy: []finding.Message{
			{Exception: "FileSystemException", Text: "being used by another process"},
			{Text: "AccessDeniedException … :\\ …  -> "},
			{Text: "AccessDeniedException: \\ …  -> "},
			{Text: "a file with a user-mapped section open"},
			{Text: "另一个程序正在使用此文件"},
			{Text: "使用用户映射区域打开的文件"},
		},
	},
	{
		Kind:             CauseInLogDirs,
		Title:            "the broker isn't allowed to rename or resize one of its files",
		recheckInContext: accessRefused,
		Why:              "The broker has opened the file or its log dir before, so the owner is seldom the cause.",
		PossibleCauses: []Possibility{
			{Text: "The log dir is on a Windows disk or share, such as Azure Files or a folder of Docker Desktop, which refuses that while a file is open. Use a block device or a Docker volume."},
			{finding.OwnerMismatch, "The broker's user isn't allowed to write the directory."},
		},
		nextCommand: checkOwners,
		recognisedBy: anyText(
			"AccessDeniedException: / …  -> ",
			"Permission denied … RandomAccessFile.setLength",
			"Operation not permitted … FileSystemException … -> ",
			"Operation not permitted … RandomAccessFile.setLength",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "Windows can't delete a read-only snapshot",
		Why:          "Kafka makes the snapshots of its metadata log read-only, and later fails to delete them. Stop the broker, and clear that attribute of the file with attrib -R.",
		recognisedBy: anyText("AccessDeniedException … \\ … .checkpoint.deleted"),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "Windows can't sync a directory",
		Why:          "Kafka 3.0.0 tries that for each checkpoint, and Windows always refuses it. Upgrade to 3.0.1 or later.",
		recognisedBy: anyText("AccessDeniedException … WindowsException … Utils.flushDir"),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "a service of AWS refuses access",
		Why:          "This isn't about a file. Check the IAM policy of the role that the message names.",
		recognisedBy: anyText("model.AccessDeniedException"),
	},
	{
		Kind:             CauseOutsideLogDirs,
		Title:            "Windows refuses access to a file",
		recheckInContext: accessRefused,
		Why:              "Windows gives this error for several reasons.",
		PossibleCauses: []Possibility{
			{Text: "The file is open or mapped, in the broker itself or in a virus scanner. Resource Monitor shows who has it."},
			{Text: "The broker's user isn't allowed to write it, or it is read-only. icacls and attrib show that."},
			{Text: "The message names a directory, and Kafka is 3.0.0: that release syncs directories, which Windows refuses. Upgrade."},
		},
		recognisedBy: anyText(
			"AccessDeniedException: \\",
			"AccessDeniedException … :\\",
			"(Access is denied)",
		),
	},
	{
		Kind:               CauseOutsideLogDirs,
		Title:              "Windows refuses an operation on a file",
		recheckInContext:   accessRefused,
		Why:                "The reason in the message is in the language of the system. Most often the file is open or mapped: Windows can't rename or delete it then, and Kafka does both. Run the broker on Linux, in WSL or in a container.",
		causeIsInException: true, // the message is general, so a more specific reason for the entry wins
		recognisedBy:       anyText(`FileSystemException: … :\`, `FileSystemException: \`),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker used a file that it had closed",
		Why:   "The broker deleted or moved the segment meanwhile, or its log dir had failed before. If there is no earlier error, that is a bug in Kafka, and the file stays closed until the broker restarts.",
		recognisedBy: anyText(
			"ClosedChannelException … in dir",
			"ClosedChannelException … FileChannelImpl",
			"NoSuchFileException … Error while flushing log … -future",
			"NoSuchFileException … Error while flushing log … -delete",
			"IOException: Bad file descriptor",
		),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a thread was interrupted while it used a file or a connection",
		Why: "Java then closes that channel. It happens at shutdown, at a timeout and at the end of a test. " +
			"If a log dir went offline, it stays so until the broker restarts.",
		recognisedBy: anyText("ClosedByInterruptException"),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the file system is read-only",
		Why:          "The kernel remounted it after an error of the disk, which dmesg shows: repair or replace the disk, and then run kafsck status. Or the volume or the container's root is mounted read-only: mount a writable volume at that path.",
		recognisedBy: []finding.Message{{Exception: "FileSystemException", Text: "Read-only file system"}},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the file system can't map, lock or sync a file",
		Why:   "Kafka maps its indexes into memory, locks its log dirs, and syncs directories. Shared folders of virtual machines, and some network and FUSE mounts, can't do that. Put the log dir on a local file system or a Docker volume.",
		recognisedBy: []finding.Message{
			{Exception: "IOException", Text: "Invalid argument … IOException"},
			{Exception: "IOException", Text: "IOException: Operation not supported"},
			{Text: "Invalid argument … FileSystemException"},
			{Text: "Operation not supported … FileSystemException"},
			{Text: "IOException: Not supported"},
			{Text: "IOException: Function not implemented"},
			{Text: "IOException: No locks available"},
			{Text: "IOException: No such device … FileChannelImpl.map"},
			{Text: "Resource temporarily unavailable … FileDispatcherImpl.lock"},
		},
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "a network file system keeps a deleted file busy",
		Why:   "NFS renames an open file to .nfs… instead of deleting it, and Kafka deletes files that it has mapped. Restart the broker, and put the log dir on a block device.",
		recognisedBy: anyText(
			"Device or resource busy … /.nfs",
			"Exception … /.nfs0",
		),
	},
	{
		Kind:             CauseOutsideLogDirs,
		Title:            "a file or a directory is busy",
		recheckInContext: accessRefused,
		Why:              "The system refuses to rename or delete it.",
		PossibleCauses: []Possibility{
			{Text: "It is a mount point, such as a single file that a container mounts. Mount its directory instead."},
			{Text: "It is on NFS or another share, and still open. Restart the broker, and put the log dir on a block device."},
		},
		recognisedBy: anyText("Device or resource busy"),
	},
	{
		Kind:  CauseOutsideLogDirs,
		Title: "the broker has lost its network volume",
		Why:   "The server of the file system doesn't answer, or has replaced the files. Look at dmesg, and mount the volume again before you start the broker. Prefer a block device.",
		recognisedBy: anyText(
			"IOException: Host is down",
			"Host is down … FileSystemException",
			"Remote I/O error",
			"Stale file handle",
			"Stale NFS file handle",
			"Transport endpoint is not connected",
			"IOException: Connection timed out … in dir",
			"IOException: Interrupted system call … in dir",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "a file exceeds the size that the system allows",
		Why:          "Raise ulimit -f or LimitFSIZE, or lower segment.bytes.",
		recognisedBy: anyText("File too large"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a file is where the broker expects a directory, or the reverse",
		Why:   "log.dirs names a file, or a container has mounted a directory in the place of a file.",
		recognisedBy: anyText(
			"Not a directory",
			"Is a directory",
			"exists, but is not a directory",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the JVM crashed",
		Why:   "Its report, hs_err_pid*.log, names the signal. Keep that file out of the log dirs.",
		PossibleCauses: []Possibility{
			{Text: "SIGBUS, or a segfault of the native image: the disk of a mapped index or of /tmp is full or gone."},
			{Text: "SIGSEGV: a bug in Kafka, in a compression library or in the JVM. If the check of the files finds nothing, upgrade them, and start the broker again."},
		},
		causeIsInException: true,
		recognisedBy: anyText(
			"A fatal error has been detected by the Java Runtime Environment",
			"SIGBUS (",
			"Segfault detected, aborting process",
			"Stacktrace for the failing thread",
			"SIGSEGV (",
		),
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the name of a directory is too long",
		Why:          "Most file systems allow 255 bytes, and encrypted ones fewer. Shorten the name or the path in the message. If it ends in -delete or -future, upgrade: before 2.3, Kafka appends that and an id even to the longest name of a topic.",
		recognisedBy: anyText("File name too long"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.FileName,
		Title: "the log dir has a foreign file or directory",
		Why: "Kafka treats every directory as a partition, and the name of every .log and .index file in it as an offset. " +
			"Move other files, such as copies and the logs of other programs, out of the log dir.",
		causeIsInException: true,
		recognisedBy: anyText(
			"NumberFormatException: For input string … .log\"",
			"NumberFormatException … loadSegment",
			"NumberFormatException … LogLoader",
			"NumberFormatException: For input string: \"hs_err_pid",
			"NumberFormatException … kafka.log.Log",
			"NumberFormatException … logs loading",
			"StringIndexOutOfBoundsException … logs loading",
			"StringIndexOutOfBoundsException … loadSegment",
			"StringIndexOutOfBoundsException … offsetFromFile",
			"StringIndexOutOfBoundsException … parseTopicPartitionName",
			"NumberFormatException … parseTopicPartitionName",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.CheckpointMalformed,
		Title: "a text file isn't UTF-8",
		Why:   "The stack trace shows what Java was reading.",
		PossibleCauses: []Possibility{
			{finding.CheckpointMalformed, "A power loss or a disk fault left other bytes in a checkpoint of the log dir."},
			{Text: "A configuration or an input file has another encoding. If the check of the files finds nothing, convert the file."},
		},
		causeIsInException: true,
		recognisedBy: []finding.Message{
			{Exception: "MalformedInputException"},
		},
	},
	{
		Kind:               CauseInLogDirs,
		Code:               finding.CheckpointMalformed,
		Title:              "the broker can't read a checkpoint of its log dir",
		Why:                "The broker continues without the file. It then recovers all segments, or serves deleted records again.",
		causeIsInException: true,
		recognisedBy: anyText(
			"while reading recovery-point-offset-checkpoint file",
			"while reading log-start-offset-checkpoint file",
			"Resetting the recovery checkpoint to 0",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "a file is in the way of a roll, a rename or a deletion",
		Why:   "A restart of the broker often clears this error.",
		PossibleCauses: []Possibility{
			{Text: "The log dir is on NFS or Windows, which keep a deleted file while it is open. Use a block device on Linux."},
			{Text: "The broker was stopped while it changed its segments, and left the file."},
			{Text: "Two brokers share the directory."},
		},
		causeIsInException: true,
		recognisedBy: []finding.Message{
			{Text: "Newly rolled segment file … already exists"},
			{Exception: "FileAlreadyExistsException"},
			{Exception: "DirectoryNotEmptyException"},
			{Text: "Directory not empty"},
		},
	},
	{
		Kind:         CauseOutsideLogDirs,
		Title:        "the log dir has too many directories for its file system",
		Why:          "ext3 allows about 32,000 of them. Use XFS or ext4, or add a log dir.",
		recognisedBy: anyText("Too many links"),
	},
}
