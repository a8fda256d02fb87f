package serverlog

import (
	"strings"
	"testing"
)

// answer returns all that explain says about a cause, except for the check with which it always ends.
func answer(c *Cause) string {
	parts := append([]string{c.Title, c.Why, c.examination().Line()}, c.Remedies()...)
	for _, p := range c.PossibleCauses {
		parts = append(parts, p.Text)
	}
	return strings.Join(parts, "\n")
}

func TestAnswerSaysNoMoreThanTheMessageShows(t *testing.T) {
	const (
		inUse   = `java.nio.file.FileSystemException: D:\k\t-0\00000000000000000000.timeindex: being used by another process`
		invalid = "WARN Found invalid messages in log segment /k/t-0/00000000000000000000.log at byte offset 70: "
	)
	for _, test := range []struct{ message, want, not string }{
		{"joptsimple.UnrecognizedOptionException: colour is not a recognized option", "--help", "--zookeeper"},
		{"joptsimple.UnrecognizedOptionException: zookeeper is not a recognized option", "--bootstrap-server", "-daemon"},
		{"ERROR Exiting Kafka due to fatal exception\njoptsimple.UnrecognizedOptionException: d is not a recognized option", "-daemon before", "--zookeeper"},
		{"java.lang.IllegalArgumentException: Invalid max size -2147483648 for log read from segment FileRecords(size=6749)", "client's fetch size", "index"},
		{"java.lang.OutOfMemoryError: Metaspace", "MaxMetaspaceSize", "-Xmx"},
		{"KeeperErrorCode = NodeExists for /admin/reassign_partitions", "path exists", "same id"},
		{"KeeperErrorCode = NodeExists for /brokers/ids/4", "same id", "harmless"},
		{"java.nio.channels.OverlappingFileLockException", "this JVM", "NFS"},
		{"java.nio.channels.ClosedByInterruptException", "interrupted", "bug in Kafka"},
		{"software.amazon.awssdk.services.glue.model.AccessDeniedException: no", "IAM", "chown"},
		{"java.nio.file.FileSystemException: /etc/x: Device or resource busy", "mount point", ".nfs"},
		{"java.io.IOException: No such device\n\tat sun.nio.ch.FileChannelImpl.map0(Native Method)", "can't map", "dmesg"},
		{"java.nio.charset.MalformedInputException: Input length = 1", "another encoding", "move the file"},
		{"java.security.NoSuchAlgorithmException: TLSv9 SSLContext not available", "ssl or sasl", "kafsck"},
		{"org.apache.kafka.common.errors.TimeoutException: Topic t not present in metadata after 10 ms.", "doesn't exist", "overloaded"},
		{invalid + "Record size is smaller than minimum record overhead (14).", "A kill", "doesn't say"},
		{"ERROR Error while loading log dir D:\\k\n" + inUse, "startup rebuilds", "log.retention.ms"},
		{"ERROR Error while deleting segments for t-0 in dir D:\\k\n" + inUse, "log.retention.ms", "startup rebuilds"},
		{"ERROR Disk error while writing recovery offsets checkpoint in directory", "3.0.0", "rename"},
		{`ERROR Error while writing to checkpoint file D:\k\recovery-point-offset-checkpoint`, "3.0.0", "Retention"},
		{"ERROR Disk error while locking directory /srv/k", "ls -ldn /srv/k", "kafsck status"},
		{"java.io.IOException: Failed to create data directory /srv/k/new", "ls -ldn /srv/k/\n", "/new"},
		{"Configured broker.id 5 doesn't match stored broker.id Some(4) in meta.properties", "an empty log dir", "delete"},
	} {
		got := answer(diagnose(t, test.message))
		if !strings.Contains(got, test.want) || strings.Contains(got, test.not) {
			t.Errorf("%s: want %q and not %q in\n%s", test.message, test.want, test.not, got)
		}
	}
}
