package oracle.history;

import java.io.File;
import java.nio.ByteBuffer;

/** One replica: Kafka's own log, and the little that a broker does around it. */
final class Replica {
    private static final long NOT_DIVERGED = Long.MAX_VALUE;
    private static final int MAGIC_POSITION = 16;

    /** The lines of a partition in the checkpoint files of its log dir. cleanedTo is -1 if there is no such line. */
    record Checkpoints(long logStart, long recoveryPoint, long highWatermark, long cleanedTo) { }

    final String name;
    final File dir;
    boolean inSync = true;

    private final Release release;
    private final Topic topic;
    private final Clock clock;
    private Dynamic log; // null while the broker is down
    private Tasks tasks;
    private boolean shutDownCleanly = true;
    private long logStart;
    private long recoveryPoint; // as last checkpointed
    private long highWatermark;
    private long cleanedTo = -1;
    private long divergedAt = NOT_DIVERGED;

    Replica(String name, File dir, Release release, Topic topic, Clock clock) {
        this.name = name;
        this.dir = dir;
        this.release = release;
        this.topic = topic;
        this.clock = clock;
    }

    Dynamic log() {
        return log;
    }

    boolean isUp() {
        return log != null;
    }

    long start() {
        return log.call("logStartOffset").asLong();
    }

    long end() {
        return log.call("logEndOffset").asLong();
    }

    private long activeBase() {
        return log.call("activeSegment").call("baseOffset").asLong();
    }

    void startUp() {
        tasks = new Tasks();
        log = release.load(new Release.Startup(dir, topic.config, logStart, recoveryPoint, shutDownCleanly), tasks, clock);
        raiseHighWatermark(highWatermark);
    }

    Checkpoints shutDown() {
        prepareToStop();
        release.shutDown(log);
        checkpointRecoveryPoint();
        shutDownCleanly = true;
        return stopped();
    }

    /** Stops the broker as kill -9 does: everything that was written stays, but the recovery point may be old. */
    Checkpoints crash() {
        prepareToStop();
        release.crash(log);
        shutDownCleanly = false;
        return stopped();
    }

    private void prepareToStop() {
        tasks.runImmediate();
        logStart = start();
        highWatermark = log.call("highWatermark").asLong();
    }

    private Checkpoints stopped() {
        log = null;
        return new Checkpoints(logStart, recoveryPoint, highWatermark, cleanedTo);
    }

    void runImmediateTasks() {
        tasks.runImmediate();
    }

    void checkpointRecoveryPoint() {
        recoveryPoint = log.call("recoveryPoint").asLong();
    }

    void raiseHighWatermark(long offset) {
        log.call("updateHighWatermark", Math.min(offset, end()));
    }

    void raiseLogStart(long offset, String reason) {
        log.call("maybeIncrementLogStartOffset", offset, release.startOffsetReason(reason));
    }

    /** Notes that a new leader's log continues differently from an offset on. */
    void divergeAt(long offset) {
        divergedAt = Math.min(divergedAt, offset);
    }

    /** Removes what the leaders since the last call don't have, and reports whether there was any. */
    boolean truncateDiverged() {
        boolean truncates = divergedAt < end();
        if (truncates) {
            log.call("truncateTo", divergedAt);
            checkpointAfterTruncation();
        }
        divergedAt = NOT_DIVERGED;
        return truncates;
    }

    private void restartAt(long offset) {
        release.restartAt(log, offset);
        checkpointAfterTruncation();
    }

    private void checkpointAfterTruncation() {
        checkpointRecoveryPoint();
        cleanedTo = Math.min(cleanedTo, activeBase());
    }

    /** Appends the result of one fetch, as the replica fetcher does. */
    void fetchFrom(Replica leader, int leaderEpoch, int maxBytes) {
        if (end() < leader.start()) {
            restartAt(leader.start());
        }
        Dynamic fetched = release.read(leader.log, end(), Math.min(maxBytes, topic.segmentBytes));
        ByteBuffer bytes = ByteBuffer.allocate((int) fetched.call("sizeInBytes").asLong());
        if (bytes.capacity() == 0) {
            return;
        }
        fetched.call("readInto", bytes, 0);
        // The leader's log start may be inside a batch. Only format v2 shows that in the header.
        long baseOffset = bytes.getLong(0);
        boolean beginsBelowEmptyLog = bytes.get(MAGIC_POSITION) == 2 && baseOffset < end() && end() == start();
        if (beginsBelowEmptyLog) {
            restartAt(baseOffset);
        }
        release.appendAsFollower(log, release.recordType("MemoryRecords").call("readableRecords", bytes), leaderEpoch);
    }

    void roll() {
        if (log.call("activeSegment").call("size").asLong() > 0) {
            release.roll(log);
        }
    }

    /** Deletes the segments below the log start. The files of earlier deletions disappear now. */
    void checkRetention() {
        tasks.runDelayed();
        log.call("deleteOldSegments");
    }

    /** Runs the log cleaner, and reports whether it had anything to do. */
    boolean compact() {
        long firstDirty = Math.max(cleanedTo, start());
        long firstUncleanable = Math.min(log.call("lastStableOffset").asLong(), activeBase());
        long reached = firstDirty < firstUncleanable ? release.clean(log, firstDirty, firstUncleanable, clock) : firstDirty;
        if (reached == firstDirty) {
            return false;
        }
        cleanedTo = reached;
        return true;
    }
}
