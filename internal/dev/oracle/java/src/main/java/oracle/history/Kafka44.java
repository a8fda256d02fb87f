package oracle.history;

import static oracle.history.Dynamic.type;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Kafka 4.4, whose log classes are all written in Java. */
final class Kafka44 extends StorageModule {
    private static final short TRANSACTION_VERSION = 2;

    @Override
    public Dynamic recordType(String name) {
        return type("org.apache.kafka.common.record.internal." + name);
    }

    @Override
    Dynamic fetchIsolation() {
        return type("org.apache.kafka.server.storage.log.FetchIsolation");
    }

    @Override
    Optional<Dynamic> offsetForTime(Dynamic log, long timestamp) {
        return log.call("fetchOffsetByTimestamp", timestamp, Optional.empty()).call("timestampAndOffsetOpt").asOptional();
    }

    @Override
    public String segmentBytesSetting() {
        return "internal.segment.bytes";
    }

    @Override
    public boolean bumpsEpochs() {
        return true;
    }

    @Override
    public String metaProperties(String clusterId) {
        return "version=1\nnode.id=1\ncluster.id=" + clusterId + "\n";
    }

    @Override
    public Dynamic load(Startup s, Tasks tasks, Clock clock) {
        Dynamic metrics = type("org.apache.kafka.storage.log.metrics.BrokerTopicStats").construct(REMOTE_STORAGE);
        return storage("UnifiedLog").call("create", s.dir(), logConfig(s.config()), s.logStart(), s.recoveryPoint(),
            tasks.asScheduler(SCHEDULER), metrics, clock.asTime(),
            MAX_TRANSACTION_MS, producerConfig(), PRODUCER_EXPIRY_CHECK_MS, storage("LogDirFailureChannel").construct(LOG_DIRS),
            s.afterCleanShutdown(), Optional.empty(), new ConcurrentHashMap<>(), REMOTE_STORAGE, noListener());
    }

    @Override
    public void shutDown(Dynamic log) {
        log.call("prepareActiveSegmentForClose");
        super.shutDown(log);
    }

    @Override
    public void crash(Dynamic log) {
        log.call("closeQuietly");
    }

    @Override
    public void beginEpoch(Dynamic log, int leaderEpoch, long offset) {
        log.call("assignEpochStartOffset", leaderEpoch, offset);
    }

    @Override
    public void appendAsLeader(Dynamic log, Dynamic records, int leaderEpoch, Origin origin) {
        log.call("appendAsLeader", records, leaderEpoch, storage("AppendOrigin").field(origin.name()),
            type("org.apache.kafka.server.common.RequestLocal").call("noCaching"), unverified(), TRANSACTION_VERSION);
    }

    @Override
    public void roll(Dynamic log) {
        log.call("roll", Optional.empty());
    }

    @Override
    public void restartAt(Dynamic log, long offset) {
        log.call("truncateFullyAndStartAt", offset, Optional.empty());
    }

    @Override
    public long clean(Dynamic log, long firstDirty, long firstUncleanable, Clock clock) {
        boolean isOverdue = false;
        Dynamic work = storage("LogToClean").construct(log, firstDirty, firstUncleanable, isOverdue);
        if (work.call("cleanableBytes").asLong() == 0) {
            return firstDirty;
        }
        Consumer<Object> neverInterrupt = partition -> { };
        Dynamic cleaner = Cleaners.create(storage("Cleaner"), storage("SkimpyOffsetMap"), throttler(clock), clock, neverInterrupt);
        return (long) ((Map.Entry<?, ?>) cleaner.call("clean", work).value()).getKey();
    }
}
