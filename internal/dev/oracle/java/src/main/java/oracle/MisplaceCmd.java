package oracle;

import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Time;

/**
 * A producer with the race of KAFKA-19012, in releases from 2.8.0 to 4.1.1: the buffer of a batch that expires while
 * it is being sent takes the next batch, and the rest of the request is sent from it. Broker 2, which has the first
 * topic, reads only the beginning of a request, says so with a line on standard input, and reads on when the line
 * "written" is printed. Broker 1 has the second topic.
 *
 * <p>A batch expires some time after it was created, and a request times out some time after it was sent. The
 * producer's clock jumps between these moments, so that the speed of the machine doesn't matter. In minutes: the
 * batches are created at 0 and sent at 40. At 80 they have expired, and their request has another 20.
 */
public final class MisplaceCmd {
    private static final int MINUTE = 60_000;

    private MisplaceCmd() { }

    public static void main(String[] args) throws Exception {
        JumpingTime clock = new JumpingTime();
        clock.jump(-80 * MINUTE); // brokers refuse records from the future
        KafkaProducer<byte[], byte[]> producer = producer(args[0], clock); // closing it after an error would wait for broker 2
        List<Future<RecordMetadata>> secret = send(producer, "secret", 2);
        clock.jump(40 * MINUTE);
        Thread flusher = new Thread(producer::flush);
        flusher.setDaemon(true);
        flusher.start();
        if (System.in.read() < 0) throw new IllegalStateException("broker 2 got no request");
        clock.jump(40 * MINUTE);
        producer.flush(); // wakes the thread that lets batches expire
        int expired = 0;
        for (Future<RecordMetadata> f : secret) {
            try {
                f.get();
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof TimeoutException)) throw e;
                expired++;
            }
        }
        for (int i = 0; i < 2; i++) {
            List<Future<RecordMetadata>> sent = send(producer, "public", 1);
            producer.flush();
            for (Future<RecordMetadata> f : sent) f.get();
        }
        System.out.println("written");
        if (expired == 0) throw new IllegalStateException("nothing expired");
        producer.close(Duration.ofMinutes(5)); // after what is being sent
    }

    /** Returns a producer that sends only when it is flushed. The constructor that takes a clock isn't public. */
    @SuppressWarnings("unchecked")
    private static KafkaProducer<byte[], byte[]> producer(String bootstrap, Time clock) throws Exception {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap,
            "key.serializer", ByteArraySerializer.class, "value.serializer", ByteArraySerializer.class,
            "batch.size", 200_000, "max.request.size", 8_000_000, "send.buffer.bytes", 32_768));
        config.putAll(Map.of("linger.ms", 10 * MINUTE, "request.timeout.ms", 60 * MINUTE, "delivery.timeout.ms", 70 * MINUTE,
            "max.block.ms", 5 * MINUTE, "metadata.max.age.ms", 1000 * MINUTE, "metadata.max.idle.ms", 1000 * MINUTE));
        for (Constructor<?> constructor : KafkaProducer.class.getDeclaredConstructors()) {
            Class<?>[] types = constructor.getParameterTypes();
            if (types[0] != ProducerConfig.class || types[types.length - 1] != Time.class) continue;
            Object[] values = new Object[types.length];
            values[0] = new ProducerConfig(config);
            values[types.length - 1] = clock;
            constructor.setAccessible(true);
            return (KafkaProducer<byte[], byte[]>) constructor.newInstance(values);
        }
        throw new NoSuchMethodException("no constructor of KafkaProducer takes a clock");
    }

    /** The system's clock, plus the jumps. Only idle connections go by nanoseconds, and they must stay open. */
    private static final class JumpingTime implements Time {
        private final AtomicLong ahead = new AtomicLong();

        void jump(long ms) {
            ahead.addAndGet(ms);
        }

        @Override
        public long milliseconds() {
            return System.currentTimeMillis() + ahead.get();
        }

        @Override
        public long nanoseconds() {
            return System.nanoTime();
        }

        @Override
        public void sleep(long ms) {
            Time.SYSTEM.sleep(ms);
        }

        @Override
        public void waitObject(Object o, Supplier<Boolean> done, long deadline) throws InterruptedException {
            Time.SYSTEM.waitObject(o, done, deadline - ahead.get());
        }
    }

    /** Sends a record to each partition that a broker leads. All are of one size. */
    private static List<Future<RecordMetadata>> send(KafkaProducer<byte[], byte[]> producer, String topic, int broker) {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (PartitionInfo p : producer.partitionsFor(topic)) {
            if (p.leader().id() != broker) continue;
            byte[] value = Arrays.copyOf((topic + " " + p.partition() + " ").getBytes(), 190_000);
            sent.add(producer.send(new ProducerRecord<>(topic, p.partition(), null, value)));
        }
        return sent;
    }
}
