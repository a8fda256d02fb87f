package oracle.history;

import static oracle.history.Dynamic.type;

/** What the log cleaners of all releases have in common. */
final class Cleaners {
    static final double NO_RATE_LIMIT = 1e12;
    static final long RATE_CHECK_MS = 100_000;

    private Cleaners() { }

    /** Returns a Cleaner. checkDone is the callback with which a broker would interrupt it. */
    static Dynamic create(Dynamic cleanerType, Dynamic offsetMapType, Dynamic throttler, Clock clock, Object checkDone) {
        int id = 0;
        int mapBytes = 64 << 10;
        int bufferBytes = 16 << 10;
        int maxBufferBytes = 1 << 20;
        double mapLoadFactor = 0.9;
        Dynamic offsetMap = offsetMapType.construct(mapBytes, "MD5");
        return cleanerType.construct(id, offsetMap, bufferBytes, maxBufferBytes, mapLoadFactor, throttler, clock.asTime(), checkDone);
    }

    /** Is Release.clean for the releases before 4.0. */
    static long cleanWithScala(Dynamic log, long firstDirty, long firstUncleanable, Dynamic offsetMapType, Dynamic throttler, Clock clock) {
        boolean isOverdue = false;
        Dynamic work = type("kafka.log.LogToClean").construct(log.call("topicPartition"), log, firstDirty, firstUncleanable, isOverdue);
        if (work.call("cleanableBytes").asLong() == 0) {
            return firstDirty;
        }
        Object neverInterrupt = Tasks.implement(type("scala.Function1").asClass(), (function, apply, partition) -> null);
        Dynamic cleaner = create(type("kafka.log.Cleaner"), offsetMapType, throttler, clock, neverInterrupt);
        return cleaner.call("clean", work).call("_1").asLong();
    }
}
