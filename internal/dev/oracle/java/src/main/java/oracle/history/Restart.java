package oracle.history;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;

/** Loads a partition of a history as a broker does, and reports what clients, retention and the cleaner get from it. */
public final class Restart {
    private static final long DAY_MS = 86_400_000;

    /** What the log dir says about the partition. */
    public record Stopped(long logStart, long recoveryPoint, boolean cleanly) { }

    private final StorageModule release;
    private final Clock clock = new Clock();
    private final Dynamic log;
    /** The timestamps of the records that a consumer gets before its first error, by their offsets. */
    private final SortedMap<Long, Long> records = new TreeMap<>();
    private final List<Long> committed = new ArrayList<>();

    private Restart(String version, File dir, Stopped stopped) {
        release = (StorageModule) Release.of(version);
        Properties config = new Properties();
        config.put("segment.index.bytes", "12000");
        config.put("cleanup.policy", "compact,delete");
        config.put("retention.ms", Long.toString(DAY_MS));
        Release.Startup startup = new Release.Startup(dir, config, stopped.logStart(), stopped.recoveryPoint(), stopped.cleanly());
        log = release.load(startup, new Tasks(), clock);
        log.call("updateHighWatermark", number("logEndOffset"));
        // Half a minute after startup, a broker deletes the segments below the log start. No record has expired yet.
        untilFailure(() -> log.call("deleteOldSegments"));
        untilFailure(this::consume);
    }

    /** Changes two copies of the partition, because retention and the cleaner would disturb each other. */
    public static Map<String, Object> observe(String version, File forRetention, File forCleaner, Stopped stopped) {
        Restart restart;
        try {
            restart = new Restart(version, forRetention, stopped);
        } catch (RuntimeException e) {
            return Map.of("failure", e.toString());
        }
        Map<String, Object> result = new TreeMap<>();
        result.put("start", restart.number("logStartOffset"));
        result.put("end", restart.number("logEndOffset"));
        result.put("stableEnd", restart.number("lastStableOffset"));
        result.put("read", restart.records.keySet());
        result.put("committed", restart.committed);
        result.put("foundByTime", restart.records.keySet().stream().filter(restart::isFoundByTime).toList());
        result.put("expired", restart.expire());
        result.put("cleaned", new Restart(version, forCleaner, stopped).clean());
        return result;
    }

    private long number(String method) {
        return log.call(method).asLong();
    }

    private static void untilFailure(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException e) {
            // The result shows how far the work has come.
        }
    }

    private void consume() {
        long start = number("logStartOffset");
        long next = start;
        while (next < number("logEndOffset")) {
            long fetched = next;
            for (Object each : (Iterable<?>) release.read(log, fetched, 1).call("batches").value()) {
                Dynamic batch = new Dynamic(each);
                batch.call("ensureValid");
                next = batch.call("nextOffset").asLong();
                if (!(boolean) batch.call("isControlBatch").value() && next <= number("logEndOffset")) {
                    add(batch, start, isCommitted(batch, fetched));
                }
            }
            if (next <= fetched) {
                return;
            }
        }
    }

    private void add(Dynamic batch, long logStart, boolean isCommitted) {
        for (Object each : (Iterable<?>) batch.value()) {
            Dynamic record = new Dynamic(each);
            long offset = record.call("offset").asLong();
            if (offset < logStart) {
                continue;
            }
            records.put(offset, record.call("timestamp").asLong());
            if (isCommitted) {
                committed.add(offset);
            }
        }
    }

    /** Reports whether a read_committed consumer gets a batch if it fetches from an offset. */
    private boolean isCommitted(Dynamic batch, long fetchOffset) {
        long last = batch.call("lastOffset").asLong();
        if (last >= number("lastStableOffset")) {
            return false;
        }
        if (!(boolean) batch.call("isTransactional").value()) {
            return true;
        }
        long producer = batch.call("producerId").asLong();
        return release.abortedTransactions(log, fetchOffset).stream()
            .noneMatch(aborted -> aborted.call("producerId").asLong() == producer && aborted.call("firstOffset").asLong() <= last);
    }

    /** Reports whether a consumer that seeks to the time of a record gets that record. */
    private boolean isFoundByTime(long offset) {
        try {
            return release.offsetForTime(log, records.get(offset)).filter(found -> found.field("offset").asLong() <= offset).isPresent();
        } catch (RuntimeException e) {
            return false;
        }
    }

    /** Returns the records that retention deletes when all have expired. The dates of the files are years later. */
    private Object expire() {
        clock.advance(10 * DAY_MS);
        untilFailure(() -> log.call("deleteOldSegments"));
        return closeAfter(number("logStartOffset"));
    }

    /** Returns the records that one pass of the cleaner gets through. */
    private Object clean() {
        long start = number("logStartOffset");
        long uncleanable = Math.min(number("lastStableOffset"), log.call("activeSegment").call("baseOffset").asLong());
        try {
            return closeAfter(start < uncleanable ? release.clean(log, start, uncleanable, clock) : start);
        } catch (RuntimeException e) {
            return closeAfter(start);
        }
    }

    /** Closes the log, and returns the offsets of the records before the one that some work has reached. */
    private Object closeAfter(long reached) {
        release.crash(log);
        return records.headMap(reached).keySet();
    }
}
