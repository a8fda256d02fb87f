package oracle.history;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Collects copies of stopped replicas in one log dir, each as the only partition of a topic. */
final class LogDir {
    private static final String CLUSTER_ID = "aGlzdG9yeS1vZi1rYWZrYQ";

    final Path path;
    private final Map<String, Replica.Checkpoints> topics = new LinkedHashMap<>();

    LogDir(Path path) throws IOException {
        this.path = Files.createDirectories(path);
    }

    /** Copies the files of a replica, and returns the new directory. */
    Path add(String topic, Replica replica, Replica.Checkpoints checkpoints) {
        topics.put(topic, checkpoints);
        try {
            Path copy = Files.createDirectory(path.resolve(topic + "-0"));
            for (File file : replica.dir.listFiles()) {
                Files.copy(file.toPath(), copy.resolve(file.getName()), StandardCopyOption.COPY_ATTRIBUTES);
            }
            return copy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes the files that a broker keeps beside its partitions. */
    void finish(Release release) throws IOException {
        Files.writeString(path.resolve("meta.properties"), release.metaProperties(CLUSTER_ID));
        writeCheckpoint("log-start-offset-checkpoint", Replica.Checkpoints::logStart);
        writeCheckpoint("recovery-point-offset-checkpoint", Replica.Checkpoints::recoveryPoint);
        writeCheckpoint("replication-offset-checkpoint", Replica.Checkpoints::highWatermark);
        writeCheckpoint("cleaner-offset-checkpoint", Replica.Checkpoints::cleanedTo);
    }

    private void writeCheckpoint(String name, ToLongFunction<Replica.Checkpoints> offset) throws IOException {
        List<String> lines = topics.entrySet().stream()
            .filter(topic -> offset.applyAsLong(topic.getValue()) >= 0)
            .map(topic -> topic.getKey() + " 0 " + offset.applyAsLong(topic.getValue()) + "\n")
            .toList();
        Files.writeString(path.resolve(name), "0\n" + lines.size() + "\n" + String.join("", lines));
    }
}
