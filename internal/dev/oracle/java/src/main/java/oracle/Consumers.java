package oracle;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.*;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LocalLog;
import org.apache.kafka.storage.internals.log.LogSegment;

/** What read_committed consumers and a producer experience with a loaded log. */
final class Consumers {
    private final LocalLog log;
    private final Set<Long> delivered = new TreeSet<>(), dropped = new TreeSet<>();

    private Consumers(Object unifiedLog) throws ReflectiveOperationException {
        Field field = unifiedLog.getClass().getDeclaredField("localLog");
        field.setAccessible(true);
        log = (LocalLog) field.get(unifiedLog);
    }

    /**
     * Returns the base offsets of the transactional batches that some fetch delivers, and of those that some fetch drops.
     * It fetches up to the log end, as consumers do once the open transactions have ended.
     */
    static Map<String, Object> readCommitted(Object unifiedLog, long logStart) throws ReflectiveOperationException {
        Consumers c = new Consumers(unifiedLog);
        for (LogSegment segment : c.log.segments().values()) c.fetchFrom(segment, logStart);
        return Map.of("delivered", c.delivered, "dropped", c.dropped);
    }

    /** Makes the shortest and the longest fetch from each batch, and one of each length from the earliest place. */
    private void fetchFrom(LogSegment segment, long logStart) {
        List<FileLogInputStream.FileChannelRecordBatch> batches = new ArrayList<>();
        segment.log().batches().forEach(batches::add);
        if (batches.stream().noneMatch(RecordBatch::isTransactional)) return;
        long earliestOffset = -1;
        int earliestPosition = Integer.MAX_VALUE;
        for (var batch : batches) {
            for (long offset : new TreeSet<>(List.of(batch.baseOffset(), batch.lastOffset()))) {
                if (offset < logStart) continue;
                fetch(offset, Integer.MAX_VALUE / 2);
                FetchDataInfo data = fetch(offset, 1);
                if (data == null || data.fetchOffsetMetadata.segmentBaseOffset != segment.baseOffset()) continue;
                if (data.fetchOffsetMetadata.relativePositionInSegment < earliestPosition) {
                    earliestOffset = offset;
                    earliestPosition = data.fetchOffsetMetadata.relativePositionInSegment;
                }
            }
        }
        for (var batch : batches) {
            int size = batch.position() + batch.sizeInBytes() - earliestPosition;
            if (size <= 1) continue;
            fetch(earliestOffset, size);
            fetch(earliestOffset, size - 1);
        }
    }

    /** Filters one fetch by the rules of the consumer's CompletedFetch. It returns null if the fetch fails. */
    private FetchDataInfo fetch(long offset, int size) {
        try {
            FetchDataInfo data = log.read(offset, size, true, log.logEndOffsetMetadata(), true);
            PriorityQueue<AbortedTransaction> coming = new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
            data.abortedTransactions.ifPresent(coming::addAll);
            Set<Long> aborting = new HashSet<>();
            boolean first = true;
            for (RecordBatch batch : data.records.batches()) {
                if (first && !batch.isValid()) return null;
                first = false;
                if (!batch.hasProducerId()) continue;
                while (!coming.isEmpty() && coming.peek().firstOffset() <= batch.lastOffset()) aborting.add(coming.poll().producerId());
                if (!batch.isTransactional() || batch.countOrNull() == 0) continue;
                if (!batch.isControlBatch()) {
                    (aborting.contains(batch.producerId()) ? dropped : delivered).add(batch.baseOffset());
                } else if (ControlRecordType.parse(batch.iterator().next().key()) == ControlRecordType.ABORT) {
                    aborting.remove(batch.producerId());
                }
            }
            return first ? null : data;
        } catch (Exception e) {
            return null;
        }
    }

    /** Appends two batches that are large enough for an index entry, and returns the exception, or "" if there is none. */
    static String refusal(Object unifiedLog, long timestamp) throws ReflectiveOperationException {
        LocalLog log = new Consumers(unifiedLog).log;
        Method append = unifiedLog.getClass().getMethod("appendAsFollower", MemoryRecords.class, int.class);
        try {
            for (int i = 0; i < 2; i++) {
                SimpleRecord record = new SimpleRecord(timestamp + i, new byte[5000]);
                Integer epoch = Integer.MAX_VALUE;
                append.invoke(unifiedLog, MemoryRecords.withRecords(log.logEndOffset(), Compression.NONE, epoch, record), epoch);
            }
            return "";
        } catch (InvocationTargetException e) {
            return e.getCause().toString();
        }
    }
}
