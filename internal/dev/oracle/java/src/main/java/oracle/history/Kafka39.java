package oracle.history;

import static oracle.history.Dynamic.scalaObject;
import static oracle.history.Dynamic.type;

import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Kafka 3.9, whose log and cleaner are still written in Scala. */
final class Kafka39 extends StorageModule {
    private final Dynamic none = scalaObject("scala.None");

    @Override
    public Dynamic recordType(String name) {
        return type("org.apache.kafka.common.record." + name);
    }

    @Override
    Dynamic fetchIsolation() {
        return storage("FetchIsolation");
    }

    @Override
    Optional<Dynamic> offsetForTime(Dynamic log, long timestamp) {
        return log.call("fetchOffsetByTimestamp", timestamp, none).asOptional();
    }

    @Override
    public Dynamic load(Startup s, Tasks tasks, Clock clock) {
        boolean keepTopicId = true;
        return type("kafka.log.UnifiedLog").call("apply", s.dir(), logConfig(s.config()), s.logStart(), s.recoveryPoint(),
            tasks.asScheduler(SCHEDULER), type("kafka.server.BrokerTopicStats").construct(REMOTE_STORAGE), clock.asTime(),
            MAX_TRANSACTION_MS, producerConfig(), PRODUCER_EXPIRY_CHECK_MS, storage("LogDirFailureChannel").construct(LOG_DIRS),
            s.afterCleanShutdown(), none, keepTopicId, new ConcurrentHashMap<>(), REMOTE_STORAGE, noListener());
    }

    @Override
    public void crash(Dynamic log) {
        log.call("closeHandlers");
    }

    @Override
    public void beginEpoch(Dynamic log, int leaderEpoch, long offset) {
        log.call("maybeAssignEpochStartOffset", leaderEpoch, offset);
    }

    @Override
    public void appendAsLeader(Dynamic log, Dynamic records, int leaderEpoch, Origin origin) {
        log.call("appendAsLeader", records, leaderEpoch, storage("AppendOrigin").field(origin.name()),
            type("org.apache.kafka.server.common.MetadataVersion").call("latestProduction"),
            scalaObject("kafka.server.RequestLocal").call("NoCaching"), unverified());
    }

    @Override
    public void roll(Dynamic log) {
        log.call("roll", none);
    }

    @Override
    public void restartAt(Dynamic log, long offset) {
        log.call("truncateFullyAndStartAt", offset, none);
    }

    @Override
    public long clean(Dynamic log, long firstDirty, long firstUncleanable, Clock clock) {
        return Cleaners.cleanWithScala(log, firstDirty, firstUncleanable, storage("SkimpyOffsetMap"), throttler(clock), clock);
    }
}
