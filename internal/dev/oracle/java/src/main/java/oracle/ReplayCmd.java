package oracle;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import org.apache.kafka.common.metadata.AbortTransactionRecord;
import org.apache.kafka.common.metadata.BeginTransactionRecord;
import org.apache.kafka.common.metadata.EndTransactionRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.fault.FaultHandler;

/** Replays metadata records as a starting controller does: in its QuorumController, and into its MetadataImage. */
final class ReplayCmd {
    private MetadataImage image = MetadataImage.EMPTY;
    private MetadataImage beforeTransaction;

    private ReplayCmd() { }

    /** Returns the number of records that replay, and the error at the next one if there is one. */
    static Map<String, Object> run(Req request) throws Exception {
        List<ApiMessage> records = new ArrayList<>();
        for (Object value : (List<?>) request.raw("records")) {
            byte[] bytes = Base64.getDecoder().decode((String) value);
            records.add(MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(ByteBuffer.wrap(bytes)), bytes.length).message());
        }
        ReplayCmd loader = new ReplayCmd();
        try (QuorumController controller = standby()) {
            for (int i = 0; i < records.size(); i++) {
                try {
                    Controller.call(controller, "replay", records.get(i), Optional.empty(), i + 1L);
                    loader.load(records.get(i));
                } catch (InvocationTargetException e) {
                    return Map.of("replayed", i, "failure", e.getCause().toString());
                } catch (RuntimeException e) {
                    return Map.of("replayed", i, "failure", e.toString());
                }
            }
        }
        return Map.of("replayed", records.size());
    }

    /** Does what MetadataBatchLoader does. The controller has already checked that the transactions match. */
    private void load(ApiMessage record) {
        if (record instanceof BeginTransactionRecord) {
            beforeTransaction = image;
        } else if (record instanceof AbortTransactionRecord) {
            image = beforeTransaction;
        } else if (!(record instanceof EndTransactionRecord)) {
            MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
            delta.replay(record);
            image = delta.apply(MetadataProvenance.EMPTY);
        }
    }

    /** Returns a controller whose quorum never tells it anything. */
    private static QuorumController standby() throws Exception {
        Class<?> raftClient = Class.forName("org.apache.kafka.raft.RaftClient");
        Object silent = Proxy.newProxyInstance(ReplayCmd.class.getClassLoader(), new Class<?>[] {raftClient}, (proxy, called, arguments) -> null);
        FaultHandler faults = RuntimeException::new;
        QuorumController.Builder builder = new QuorumController.Builder(0, "cluster")
            .setBootstrapMetadata(BootstrapMetadata.fromVersion(MetadataVersion.latestProduction(), "oracle"))
            .setConfigSchema(new KafkaConfigSchema(Map.of(), Map.of()))
            .setFatalFaultHandler(faults)
            .setNonFatalFaultHandler(faults);
        Controller.call(builder, "setRaftClient", silent);
        Controller.call(builder, "setQuorumFeatures", Controller.quorumFeatures());
        return builder.build();
    }
}
