package oracle;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A producer with the race of KAFKA-19012, in releases from 2.8.0 to 4.1.1: the buffer of a batch that expires while
 * it is being sent takes the next batch, and the rest of the request is sent from it. Broker 2, which has the first
 * topic, reads slowly until the line "written" is printed; broker 1 has the second topic.
 */
public final class MisplaceCmd {
    private MisplaceCmd() { }

    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "batch.size", 200_000, "max.request.size", 8_000_000,
            "send.buffer.bytes", 32_768, "delivery.timeout.ms", 20_000, "request.timeout.ms", 20_000, "linger.ms", 0);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            int expired = 0;
            for (Future<RecordMetadata> f : send(producer, "secret", 2)) {
                try {
                    f.get();
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof TimeoutException)) throw e;
                    expired++;
                }
            }
            for (int i = 0; i < 2; i++) {
                for (Future<RecordMetadata> f : send(producer, "public", 1)) f.get();
            }
            System.out.println("written");
            if (expired == 0) throw new IllegalStateException("nothing expired");
            producer.close(Duration.ofSeconds(60)); // after what is being sent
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
