package oracle.history;

import java.io.File;
import java.util.Properties;

/** The calls that differ between the Kafka releases that can write histories. */
interface Release {
    int PRODUCER_EXPIRY_MS = 86_400_000;
    int PRODUCER_EXPIRY_CHECK_MS = 600_000;
    int LOG_DIRS = 1;

    static Release of(String version) {
        if (version.startsWith("2.8.")) {
            return new Kafka28();
        }
        if (version.startsWith("3.9.")) {
            return new Kafka39();
        }
        if (version.startsWith("4.4.")) {
            return new Kafka44();
        }
        throw new IllegalArgumentException("histories need Kafka 2.8, 3.9 or 4.4, not " + version);
    }

    /** What a broker knows about a partition when it starts. */
    record Startup(File dir, Properties config, long logStart, long recoveryPoint, boolean afterCleanShutdown) { }

    enum Origin { CLIENT, COORDINATOR }

    /** Returns a class of the package that has MemoryRecords. */
    Dynamic recordType(String name);

    /** Returns the compression argument of MemoryRecords.builder. */
    Dynamic compression(String codec);

    Dynamic logConfig(Properties config);

    /** Returns the name of the topic setting that allows a segment of a few kilobytes. */
    default String segmentBytesSetting() {
        return "segment.bytes";
    }

    /** Reports whether the release still writes the message formats v0 and v1 if a topic asks for them. */
    default boolean writesOldFormats() {
        return false;
    }

    /** Reports whether every marker comes with a new producer epoch, as in version 2 of the transaction protocol. */
    default boolean bumpsEpochs() {
        return false;
    }

    /** Returns the content of meta.properties. */
    default String metaProperties(String clusterId) {
        return "version=0\nbroker.id=1\ncluster.id=" + clusterId + "\n";
    }

    /** Returns the content of .kafka_cleanshutdown. */
    String shutdownMarker();

    Dynamic load(Startup startup, Tasks tasks, Clock clock);

    void shutDown(Dynamic log);

    /** Releases the files without flushing or trimming them. */
    void crash(Dynamic log);

    void beginEpoch(Dynamic log, int leaderEpoch, long offset);

    void appendAsLeader(Dynamic log, Dynamic records, int leaderEpoch, Origin origin);

    void appendAsFollower(Dynamic log, Dynamic records, int leaderEpoch);

    /** Returns the records that a follower gets. The last batch may be incomplete. */
    Dynamic read(Dynamic log, long offset, int maxBytes);

    void roll(Dynamic log);

    /** Deletes all segments, and continues at an offset. */
    void restartAt(Dynamic log, long offset);

    /** Returns a reason for raising the log start offset. */
    Dynamic startOffsetReason(String name);

    /** Runs one pass of the log cleaner, and returns the offset that it has reached. */
    long clean(Dynamic log, long firstDirty, long firstUncleanable, Clock clock);
}
