package oracle;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metadata.UnfenceBrokerRecord;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Kafka's own controller with one partition, and without any broker or quorum. Its managers are
 * private to their package, and differ between 3.9 and 4.x, so they are called by reflection.
 */
final class Controller {
    private static final String MANAGERS = "org.apache.kafka.controller.";
    private static final Uuid TOPIC = new Uuid(7, 7);

    private final Object cluster;
    private final Object replication;
    private final long[] epochs;
    private long offset;

    /** Begins with the brokers 1 to replicas in sync, and 1 as the leader. */
    Controller(int replicas, int minIsr, boolean elr, boolean unclean) throws Exception {
        epochs = new long[replicas + 1];
        Object registry = newRegistry();
        Object features = call(builder("FeatureControlManager", registry), "build");
        call(features, "replay", new FeatureLevelRecord().setName("metadata.version").setFeatureLevel(MetadataVersion.latestProduction().featureLevel()));
        if (elr) call(features, "replay", new FeatureLevelRecord().setName("eligible.leader.replicas.version").setFeatureLevel((short) 1));

        Object configs = newConfigs(registry, features);
        call(configs, "replay", topicConfig("min.insync.replicas", minIsr));
        call(configs, "replay", topicConfig("unclean.leader.election.enable", unclean));
        cluster = newCluster(registry, features);
        Object builder = builder("ReplicationControlManager", registry);
        call(builder, "setClusterControl", cluster);
        call(builder, "setConfigurationControl", configs);
        call(builder, "setFeatureControl", features);
        replication = call(builder, "build");
        call(cluster, "activate");

        List<Integer> all = new ArrayList<>();
        for (int broker = 1; broker <= replicas; broker++) {
            all.add(broker);
            replayRegistration(broker);
            call(cluster, "replay", new UnfenceBrokerRecord().setId(broker).setEpoch(epochs[broker]));
        }
        call(replication, "replay", new TopicRecord().setName("t").setTopicId(TOPIC));
        call(replication, "replay", new PartitionRecord().setTopicId(TOPIC).setPartitionId(0).setReplicas(all).setIsr(all).setLeader(1)
            .setDirectories(Collections.nCopies(replicas, DirectoryId.UNASSIGNED)));
    }

    PartitionRegistration partition() throws Exception {
        return (PartitionRegistration) call(replication, "getPartition", TOPIC, 0);
    }

    boolean active(int broker) throws Exception {
        return (Boolean) call(cluster, "isActive", broker);
    }

    void fence(int broker) throws Exception {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        call(replication, "handleBrokerFenced", broker, records);
        replay(records);
    }

    void unfence(int broker) throws Exception {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        call(replication, "handleBrokerUnfenced", broker, epochs[broker], records);
        replay(records);
    }

    /** A new process of the broker registers; clean means that it knows its last epoch. */
    void register(int broker, boolean clean) throws Exception {
        List<ApiMessageAndVersion> records = new ArrayList<>();
        if (method(replication, "handleBrokerShutdown") != null) {
            call(replication, "handleBrokerShutdown", broker, clean, records);
        } else { // 3.9 calls this for every registration
            call(replication, "handleBrokerUncleanShutdown", broker, records);
        }
        replay(records);
        replayRegistration(broker);
    }

    /** The leader asks for another ISR. The controller may refuse. */
    void alterIsr(List<Integer> isr) throws Exception {
        PartitionRegistration now = partition();
        var wanted = new AlterPartitionRequestData.PartitionData().setLeaderEpoch(now.leaderEpoch).setPartitionEpoch(now.partitionEpoch);
        for (int broker : isr) {
            wanted.newIsrWithEpochs().add(new AlterPartitionRequestData.BrokerState().setBrokerId(broker).setBrokerEpoch(epochs[broker]));
        }
        var topic = new AlterPartitionRequestData.TopicData().setTopicId(TOPIC).setPartitions(List.of(wanted));
        var request = new AlterPartitionRequestData().setBrokerId(now.leader).setBrokerEpoch(epochs[now.leader]).setTopics(List.of(topic));
        var context = new ControllerRequestContext(new RequestHeaderData().setRequestApiVersion((short) 3), KafkaPrincipal.ANONYMOUS, OptionalLong.empty());
        replay((List<?>) call(call(replication, "alterPartition", context, request), "records"));
    }

    private void replayRegistration(int broker) throws Exception {
        epochs[broker] = ++offset;
        var record = new RegisterBrokerRecord().setBrokerId(broker).setBrokerEpoch(offset).setIncarnationId(new Uuid(broker, offset)).setFenced(true);
        call(cluster, "replay", record, offset);
    }

    private void replay(List<?> records) throws Exception {
        for (Object record : records) {
            Object message = ((ApiMessageAndVersion) record).message();
            call(message instanceof BrokerRegistrationChangeRecord ? cluster : replication, "replay", message);
        }
    }

    private static ConfigRecord topicConfig(String name, Object value) {
        return new ConfigRecord().setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName("t").setName(name).setValue(value.toString());
    }

    private static Object newRegistry() throws Exception {
        for (var constructor : SnapshotRegistry.class.getConstructors()) {
            Class<?>[] types = constructor.getParameterTypes();
            if (types.length == 1) return constructor.newInstance(types[0].getConstructor().newInstance()); // a LogContext
        }
        throw new NoSuchMethodException("SnapshotRegistry(LogContext)");
    }

    private static Object newConfigs(Object registry, Object features) throws Exception {
        ConfigDef keys = new ConfigDef()
            .define("min.insync.replicas", ConfigDef.Type.INT, 1, ConfigDef.Importance.LOW, "")
            .define("unclean.leader.election.enable", ConfigDef.Type.BOOLEAN, false, ConfigDef.Importance.LOW, "");
        Object builder = builder("ConfigurationControlManager", registry);
        call(builder, "setKafkaConfigSchema", new KafkaConfigSchema(Map.of(ConfigResource.Type.TOPIC, keys, ConfigResource.Type.BROKER, keys), Map.of()));
        if (method(builder, "setFeatureControl") != null) call(builder, "setFeatureControl", features);
        return call(builder, "build");
    }

    private static Object newCluster(Object registry, Object features) throws Exception {
        Object builder = builder("ClusterControlManager", registry);
        call(builder, "setFeatureControlManager", features);
        Method setHandler = method(builder, "setBrokerShutdownHandler");
        if (setHandler == null) setHandler = method(builder, "setBrokerUncleanShutdownHandler");
        // register does the handler's work.
        Object idle = Proxy.newProxyInstance(Controller.class.getClassLoader(), setHandler.getParameterTypes(), (proxy, called, arguments) -> null);
        call(builder, setHandler.getName(), idle);
        return call(builder, "build");
    }

    private static Object builder(String manager, Object registry) throws Exception {
        var constructor = Class.forName(MANAGERS + manager + "$Builder").getDeclaredConstructor();
        constructor.setAccessible(true);
        Object builder = constructor.newInstance();
        call(builder, "setSnapshotRegistry", registry);
        if (manager.equals("FeatureControlManager")) call(builder, "setQuorumFeatures", quorumFeatures());
        return builder;
    }

    static Object quorumFeatures() throws Exception {
        Class<?> type = Class.forName(MANAGERS + "QuorumFeatures");
        Method supported;
        try {
            supported = type.getMethod("defaultSupportedFeatureMap", boolean.class);
        } catch (NoSuchMethodException e) {
            supported = type.getMethod("defaultFeatureMap", boolean.class);
        }
        return type.getConstructor(int.class, Map.class, List.class).newInstance(0, supported.invoke(null, true), List.of(0));
    }

    private static Method method(Object target, String name) {
        for (Method m : target.getClass().getDeclaredMethods()) {
            if (m.getName().equals(name)) return m;
        }
        return null;
    }

    /** Calls the method of this name that takes the arguments. */
    static Object call(Object target, String name, Object... arguments) throws Exception {
        for (Method m : target.getClass().getDeclaredMethods()) {
            if (m.getName().equals(name) && takes(m, arguments)) {
                m.setAccessible(true);
                return m.invoke(target, arguments);
            }
        }
        throw new NoSuchMethodException(target.getClass().getName() + "." + name);
    }

    private static boolean takes(Method m, Object[] arguments) {
        Class<?>[] types = m.getParameterTypes();
        if (types.length != arguments.length) return false;
        for (int i = 0; i < types.length; i++) {
            if (!types[i].isPrimitive() && !types[i].isInstance(arguments[i])) return false;
        }
        return true;
    }
}
