package oracle.history;

import static oracle.history.Dynamic.scalaObject;
import static oracle.history.Dynamic.type;

import java.util.Properties;

/** Kafka 2.8, whose log classes are all written in Scala. */
final class Kafka28 implements Release {
    @Override
    public Dynamic recordType(String name) {
        return type("org.apache.kafka.common.record." + name);
    }

    @Override
    public Dynamic compression(String codec) {
        return recordType("CompressionType").call("forName", codec);
    }

    @Override
    public Dynamic logConfig(Properties config) {
        return type("kafka.log.LogConfig").construct(config, scalaObject("scala.collection.immutable.Set").call("empty"));
    }

    @Override
    public boolean writesOldFormats() {
        return true;
    }

    @Override
    public String shutdownMarker() {
        return "";
    }

    @Override
    public Dynamic load(Startup s, Tasks tasks, Clock clock) {
        boolean keepTopicId = true;
        return type("kafka.log.Log").call("apply", s.dir(), logConfig(s.config()), s.logStart(), s.recoveryPoint(),
            tasks.asScheduler("kafka.utils.Scheduler"), type("kafka.server.BrokerTopicStats").construct(), clock.asTime(),
            PRODUCER_EXPIRY_MS, PRODUCER_EXPIRY_CHECK_MS, type("kafka.server.LogDirFailureChannel").construct(LOG_DIRS),
            s.afterCleanShutdown(), keepTopicId);
    }

    @Override
    public void shutDown(Dynamic log) {
        log.call("flush");
        log.call("close");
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
        Dynamic from = scalaObject("kafka.log.AppendOrigin$" + (origin == Origin.CLIENT ? "Client" : "Coordinator"));
        log.call("appendAsLeader", records, leaderEpoch, from, scalaObject("kafka.api.ApiVersion").call("latestVersion"));
    }

    @Override
    public void appendAsFollower(Dynamic log, Dynamic records, int leaderEpoch) {
        log.call("appendAsFollower", records);
    }

    @Override
    public Dynamic read(Dynamic log, long offset, int maxBytes) {
        boolean atLeastOneBatch = true;
        return log.call("read", offset, maxBytes, scalaObject("kafka.server.FetchLogEnd"), atLeastOneBatch).call("records");
    }

    @Override
    public void roll(Dynamic log) {
        log.call("roll", scalaObject("scala.None"));
    }

    @Override
    public void restartAt(Dynamic log, long offset) {
        log.call("truncateFullyAndStartAt", offset);
    }

    @Override
    public Dynamic startOffsetReason(String name) {
        return scalaObject("kafka.log." + name);
    }

    @Override
    public long clean(Dynamic log, long firstDirty, long firstUncleanable, Clock clock) {
        boolean throttleDown = true;
        Dynamic throttler = type("kafka.utils.Throttler")
            .construct(Cleaners.NO_RATE_LIMIT, Cleaners.RATE_CHECK_MS, throttleDown, "cleaner-io", "bytes", clock.asTime());
        return Cleaners.cleanWithScala(log, firstDirty, firstUncleanable, type("kafka.log.SkimpyOffsetMap"), throttler, clock);
    }
}
