package oracle.history;

import static oracle.history.Dynamic.type;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** The producers of a history, and their transaction coordinator. */
final class Clients {
    private static final long PLAIN = -1;
    private static final long IDEMPOTENT = 0;
    private static final List<Long> TRANSACTIONAL = List.of(1L, 2L, 3L);
    private static final int NONE = -1;

    private final Release release;
    private final Topic topic;
    private final Dice dice;
    private final Clock clock;
    private final boolean useTransactions;
    private final int maxDelayMs; // between a record's timestamp and its append

    Clients(Release release, Topic topic, Dice dice, Clock clock) {
        this.release = release;
        this.topic = topic;
        this.dice = dice;
        this.clock = clock;
        useTransactions = !dice.oneIn(4);
        maxDelayMs = dice.pick(List.of(0, 0, 20_000));
    }

    /** What the leader knows about a producer. A client continues from there, as if it never lost a response. */
    private record Producer(long id, short epoch, int nextSequence, boolean inTransaction) { }

    private Producer producer(Replica leader, long id) {
        if (id == PLAIN) {
            return new Producer(id, (short) NONE, NONE, false);
        }
        return leader.log().call("producerStateManager").call("lastEntry", id).asOptional()
            .map(entry -> new Producer(id,
                (short) entry.call("producerEpoch").asLong(),
                (int) entry.call("lastSeq").asLong() + 1,
                entry.call("currentTxnFirstOffset").asOptional().isPresent()))
            .orElse(new Producer(id, (short) 0, 0, false));
    }

    private long nextProducerId() {
        if (topic.hasOldFormat()) {
            return PLAIN;
        }
        return useTransactions && !dice.oneIn(4) ? dice.pick(TRANSACTIONAL) : dice.pick(List.of(PLAIN, IDEMPOTENT));
    }

    /** Returns the next batch of some producer. */
    Dynamic batch(Replica leader) {
        Producer producer = producer(leader, nextProducerId());
        byte magic = 2;
        long baseOffset = 0;
        boolean isControl = false;
        Dynamic builder = release.recordType("MemoryRecords").call("builder", ByteBuffer.allocate(4096), magic,
            release.compression(codec()), type("org.apache.kafka.common.record.TimestampType").field("CREATE_TIME"),
            baseOffset, (long) NONE, producer.id(), producer.epoch(), producer.nextSequence(),
            TRANSACTIONAL.contains(producer.id()), isControl, NONE);
        for (int records = dice.pick(List.of(1, 1, 2, 4, 8)); records > 0; records--) {
            byte[] key = ("key-" + dice.between(0, 30)).getBytes(StandardCharsets.UTF_8);
            byte[] value = dice.oneIn(10) ? null : dice.bytes(dice.between(0, 200));
            builder.call("append", clock.now() - dice.between(0, maxDelayMs), key, value);
        }
        return builder.call("build");
    }

    private String codec() {
        String codec = dice.pick(List.of("none", "none", "none", "gzip", "snappy", "lz4", "zstd"));
        return codec.equals("zstd") && topic.hasOldFormat() ? "gzip" : codec;
    }

    /** A commit or abort marker. */
    record Marker(String description, Dynamic batch) { }

    /** Returns the marker for some producer, if that has an open transaction. */
    Optional<Marker> marker(Replica leader) {
        Producer producer = producer(leader, dice.pick(TRANSACTIONAL));
        if (!producer.inTransaction()) {
            return Optional.empty();
        }
        String outcome = dice.pick(List.of("COMMIT", "ABORT"));
        boolean timedOut = outcome.equals("ABORT") && dice.oneIn(4);
        short epoch = (short) (producer.epoch() + (timedOut || release.bumpsEpochs() ? 1 : 0));
        int coordinatorEpoch = 0;
        Dynamic marker = release.recordType("EndTransactionMarker")
            .construct(release.recordType("ControlRecordType").field(outcome), coordinatorEpoch);
        Dynamic batch = release.recordType("MemoryRecords").call("withEndTransactionMarker", clock.now(), producer.id(), epoch, marker);
        return Optional.of(new Marker(outcome + " of producer " + producer.id(), batch));
    }
}
