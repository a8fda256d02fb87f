package oracle;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

import org.apache.kafka.common.record.*;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogSegment;

/** What clients get from a loaded UnifiedLog, as lists of texts that can be compared. */
final class Answers {
    private Answers() { }

    static Map<String, Object> of(Object log, List<?> offsets, List<?> timestamps) throws Exception {
        List<String> fetches = new ArrayList<>(), aborted = new ArrayList<>(), lookups = new ArrayList<>(), ages = new ArrayList<>();
        for (Object offset : offsets) {
            fetches.add(offset + ": " + attempt(() -> fetch(log, ((Number) offset).longValue(), aborted)));
        }
        for (Object timestamp : timestamps) {
            lookups.add(timestamp + ": " + attempt(() -> lookup(log, ((Number) timestamp).longValue())));
        }
        for (Object segment : (Collection<?>) invoke(log, "logSegments")) {
            ages.add(attempt(() -> String.valueOf(((LogSegment) segment).maxTimestampSoFar())));
        }
        Map<String, Object> r = new LinkedHashMap<>();
        r.put("fetches", fetches);
        r.put("aborted", aborted);
        r.put("lookups", lookups);
        r.put("ages", ages);
        return r;
    }

    /** Describes the first batch of a fetch, and adds it to aborted if a read_committed consumer drops it. */
    private static String fetch(Object log, long offset, List<String> aborted) throws Exception {
        FetchDataInfo data = (FetchDataInfo) invoke(log, "read", offset, 1, FetchIsolation.LOG_END, true);
        Iterator<? extends RecordBatch> batches = data.records.batches().iterator();
        if (!batches.hasNext()) return "nothing";
        RecordBatch batch = batches.next();
        String description = batch.baseOffset() + "-" + batch.lastOffset() + " crc " + batch.checksum() + " valid " + batch.isValid();
        boolean hasData = batch.isTransactional() && !batch.isControlBatch() && batch.countOrNull() > 0;
        if (hasData && isAborted(log, batch)) aborted.add(description);
        return description;
    }

    private static boolean isAborted(Object log, RecordBatch batch) throws Exception {
        long offset = batch.lastOffset();
        Object found = invoke(log, "collectAbortedTransactions", offset, offset + 1);
        // Kafka 4.0 returns a list of Scala, whose iterator has the same methods.
        List<Object> transactions = new ArrayList<>();
        if (found instanceof Collection<?> list) {
            transactions.addAll(list);
        } else {
            for (Object i = invoke(found, "iterator"); (boolean) invoke(i, "hasNext"); ) transactions.add(invoke(i, "next"));
        }
        for (Object t : transactions) {
            boolean covers = (long) invoke(t, "firstOffset") <= offset && offset <= (long) invoke(t, "lastOffset");
            if (covers && (long) invoke(t, "producerId") == batch.producerId()) return true;
        }
        return false;
    }

    private static String lookup(Object log, long timestamp) throws Exception {
        boolean scala = log.getClass().getName().startsWith("kafka.");
        Object noRemoteLog = scala ? Class.forName("scala.Option").getMethod("empty").invoke(null) : Optional.empty();
        return invoke(invoke(log, "fetchOffsetByTimestamp", timestamp, noRemoteLog), "timestampAndOffsetOpt").toString();
    }

    private static String attempt(Callable<String> question) {
        try {
            return question.call();
        } catch (InvocationTargetException e) {
            return "fails with " + e.getCause().getClass().getName();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        } catch (Exception e) {
            return "fails with " + e.getClass().getName();
        }
    }

    /** Calls a method by its name and the number of its arguments, because the classes differ between releases. */
    private static Object invoke(Object target, String name, Object... args) throws ReflectiveOperationException {
        for (Method m : target.getClass().getMethods()) {
            if (m.getName().equals(name) && m.getParameterCount() == args.length) return m.invoke(target, args);
        }
        throw new NoSuchMethodException(target.getClass().getName() + "." + name);
    }
}
