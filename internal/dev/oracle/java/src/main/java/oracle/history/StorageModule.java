package oracle.history;

import static oracle.history.Dynamic.type;

import java.util.List;
import java.util.Optional;
import java.util.Properties;

/** The calls that Kafka 3.9 and 4.4 share, because both have the Java package storage.internals. */
abstract class StorageModule implements Release {
    static final String SCHEDULER = "org.apache.kafka.server.util.Scheduler";
    static final int MAX_TRANSACTION_MS = 900_000;
    static final boolean REMOTE_STORAGE = false;

    static Dynamic storage(String name) {
        return type("org.apache.kafka.storage.internals.log." + name);
    }

    static Dynamic producerConfig() {
        boolean verifyTransactions = false; // there is no coordinator to ask
        return storage("ProducerStateManagerConfig").construct(PRODUCER_EXPIRY_MS, verifyTransactions);
    }

    static Dynamic noListener() {
        return storage("LogOffsetsListener").field("NO_OP_OFFSETS_LISTENER");
    }

    static Dynamic unverified() {
        return storage("VerificationGuard").field("SENTINEL");
    }

    static Dynamic throttler(Clock clock) {
        return type("org.apache.kafka.storage.internals.utils.Throttler")
            .construct(Cleaners.NO_RATE_LIMIT, Cleaners.RATE_CHECK_MS, "cleaner-io", "bytes", clock.asTime());
    }

    abstract Dynamic fetchIsolation();

    /** Returns the TimestampAndOffset that a lookup by time finds. */
    abstract Optional<Dynamic> offsetForTime(Dynamic log, long timestamp);

    /** Returns the aborted transactions that a read_committed consumer gets with the batch at an offset. */
    List<Dynamic> abortedTransactions(Dynamic log, long offset) {
        boolean atLeastOneBatch = true;
        Dynamic fetched = log.call("read", offset, 1, fetchIsolation().field("TXN_COMMITTED"), atLeastOneBatch);
        List<?> aborted = fetched.field("abortedTransactions").asOptional().map(list -> (List<?>) list.value()).orElse(null);
        return aborted == null ? List.of() : aborted.stream().map(Dynamic::new).toList();
    }

    @Override
    public Dynamic compression(String codec) {
        Dynamic compressionType = recordType("CompressionType").call("forName", codec);
        return type("org.apache.kafka.common.compress.Compression").call("of", compressionType).call("build");
    }

    @Override
    public Dynamic logConfig(Properties config) {
        return storage("LogConfig").construct(config);
    }

    @Override
    public String shutdownMarker() {
        return "{\"version\":0,\"brokerEpoch\":1}";
    }

    @Override
    public void shutDown(Dynamic log) {
        boolean includeActiveSegment = true;
        log.call("flush", includeActiveSegment);
        log.call("close");
    }

    @Override
    public void appendAsFollower(Dynamic log, Dynamic records, int leaderEpoch) {
        log.call("appendAsFollower", records, leaderEpoch);
    }

    @Override
    public Dynamic read(Dynamic log, long offset, int maxBytes) {
        boolean atLeastOneBatch = true;
        return log.call("read", offset, maxBytes, fetchIsolation().field("LOG_END"), atLeastOneBatch).field("records");
    }

    @Override
    public Dynamic startOffsetReason(String name) {
        return storage("LogStartOffsetIncrementReason").field(name);
    }
}
