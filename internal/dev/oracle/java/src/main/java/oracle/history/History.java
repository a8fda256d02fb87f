package oracle.history;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A random life of one partition with three replicas. Kafka's own classes write every file. This class plays the
 * controller and the network: it decides who leads, who fetches and who stops. Nothing is ever damaged, and only a
 * replica that is in sync is elected. Whenever a broker stops, its replica is copied to the output.
 */
public final class History {
    private final Release release;
    private final Dice dice;
    private final Clock clock = new Clock();
    private final Topic topic;
    private final Clients clients;
    private final List<Replica> replicas = new ArrayList<>();
    private Replica leader;
    private int leaderEpoch = -1;
    private long highWatermark;

    private final LogDir clean;
    private final LogDir crashed;
    private final List<String> trace = new ArrayList<>();
    private final Map<String, Integer> events = new TreeMap<>();

    private History(String version, long seed, File scratch, Path out) throws IOException {
        release = Release.of(version);
        dice = new Dice(seed);
        topic = new Topic(release, dice);
        clients = new Clients(release, topic, dice, clock);
        clean = new LogDir(out.resolve("clean"));
        crashed = new LogDir(out.resolve("crashed"));
        for (String name : List.of("a", "b", "c")) {
            Path dir = Files.createDirectories(scratch.toPath().resolve(name).resolve("history-0"));
            replicas.add(new Replica(name, dir.toFile(), release, topic, clock));
        }
    }

    /** Writes the log dirs clean and crashed below out, and returns what happened. The replicas live in scratch. */
    public static Map<String, Object> write(String version, long seed, File scratch, Path out) throws IOException {
        History history = new History(version, seed, scratch, out);
        try {
            history.run();
        } catch (RuntimeException e) {
            throw new IllegalStateException("the history failed after:\n" + String.join("\n", history.trace), e);
        }
        return Map.of("trace", history.trace, "events", history.events);
    }

    private void run() throws IOException {
        trace.add("settings " + new TreeMap<>(topic.config));
        replicas.forEach(Replica::startUp);
        elect(replicas.get(0));
        List<Runnable> steps = weightedSteps();
        for (int left = dice.between(80, 300); left > 0; left--) {
            clock.advance(dice.between(0, 2_000));
            dice.pick(steps).run();
            running().forEach(Replica::runImmediateTasks);
        }
        running().forEach(this::stop);
        clean.finish(release);
        crashed.finish(release);
        Files.writeString(clean.path.resolve(".kafka_cleanshutdown"), release.shutdownMarker());
    }

    private List<Runnable> weightedSteps() {
        List<Runnable> steps = new ArrayList<>();
        steps.addAll(Collections.nCopies(40, this::produce));
        steps.addAll(Collections.nCopies(20, this::endTransaction));
        steps.addAll(Collections.nCopies(22, this::replicate));
        steps.addAll(Collections.nCopies(4, this::compact));
        steps.addAll(Collections.nCopies(3, this::failOver));
        steps.addAll(Collections.nCopies(3, this::stopBroker));
        steps.addAll(Collections.nCopies(3, this::checkRetention));
        steps.add(this::deleteRecords);
        steps.add(this::roll);
        steps.add(this::upgradeFormat);
        return steps;
    }

    private void note(String event, Replica replica, String details) {
        events.merge(event, 1, Integer::sum);
        trace.add(replica.name + ": " + event + " " + details);
    }

    private List<Replica> running() {
        return replicas.stream().filter(Replica::isUp).toList();
    }

    private List<Replica> followers() {
        return replicas.stream().filter(r -> r != leader).toList();
    }

    private void produce() {
        long first = leader.end();
        append(clients.batch(leader), Release.Origin.CLIENT);
        note("produce", leader, first + " to " + (leader.end() - 1));
    }

    private void endTransaction() {
        clients.marker(leader).ifPresent(marker -> {
            note("marker", leader, leader.end() + ", " + marker.description());
            append(marker.batch(), Release.Origin.COORDINATOR);
        });
    }

    private void append(Dynamic batch, Release.Origin origin) {
        release.appendAsLeader(leader.log(), batch, leaderEpoch, origin);
        commit();
    }

    /** Raises the high watermark to the end of the shortest log that is in sync. */
    private void commit() {
        long replicated = replicas.stream().filter(r -> r.inSync).mapToLong(Replica::end).min().orElseThrow();
        highWatermark = Math.max(highWatermark, replicated);
        leader.raiseHighWatermark(highWatermark);
    }

    /** Lets a follower fetch once. If its broker is down, that may start instead. */
    private void replicate() {
        Replica follower = dice.pick(followers());
        if (!follower.isUp()) {
            if (dice.oneIn(3)) {
                follower.startUp();
                note("startup", follower, "with the end " + follower.end());
                truncate(follower);
            }
            return;
        }
        long first = follower.end();
        follower.fetchFrom(leader, leaderEpoch, dice.pick(List.of(1, 1_000, 1 << 20, 1 << 20)));
        note("fetch", follower, "from " + first + " to the end " + follower.end());
        follower.inSync |= follower.end() >= highWatermark;
        commit();
        follower.raiseHighWatermark(highWatermark);
        if (leader.start() <= follower.end()) {
            follower.raiseLogStart(leader.start(), "LeaderOffsetIncremented");
        }
    }

    private void failOver() {
        Replica candidate = dice.pick(followers());
        if (candidate.inSync) {
            elect(candidate);
        }
    }

    private void elect(Replica candidate) {
        leader = candidate;
        leader.inSync = true;
        leaderEpoch++;
        release.beginEpoch(leader.log(), leaderEpoch, leader.end());
        note("election", leader, "for epoch " + leaderEpoch + " from " + leader.end());
        followers().forEach(follower -> follower.divergeAt(leader.end()));
        running().forEach(this::truncate);
        commit();
    }

    private void truncate(Replica replica) {
        if (replica.truncateDiverged()) {
            note("truncation", replica, "to " + replica.end());
        }
    }

    /** Stops a broker. If it leads and no other replica is in sync, it starts again at once. */
    private void stopBroker() {
        Replica replica = dice.pick(running());
        stop(replica);
        if (replica != leader) {
            commit();
            return;
        }
        Replica successor = followers().stream().filter(r -> r.inSync).findFirst().orElse(replica);
        if (successor == replica) {
            replica.startUp();
        }
        elect(successor);
    }

    private void stop(Replica replica) {
        replica.inSync = false;
        String name = replica.name + trace.size();
        if (dice.oneIn(2)) {
            note("shutdown", replica, "as " + clean.add(name, replica, replica.shutDown()).getFileName());
        } else {
            note("crash", replica, "as " + crashed.add(name, replica, replica.crash()).getFileName());
        }
    }

    private void compact() {
        Replica replica = dice.pick(running());
        if (topic.isCompacted() && replica.compact()) {
            note("compaction", replica, "with the end " + replica.end());
        }
    }

    private void checkRetention() {
        Replica replica = dice.pick(running());
        replica.checkRetention();
        replica.checkpointRecoveryPoint();
        note("retention", replica, "with the start " + replica.start());
    }

    private void deleteRecords() {
        if (topic.allowsDeleteRecords() && leader.start() < highWatermark) {
            long offset = dice.oneIn(4) ? highWatermark : dice.between((int) leader.start(), (int) highWatermark);
            leader.raiseLogStart(offset, "ClientRecordDeletion");
            note("DeleteRecords", leader, "below " + offset);
        }
    }

    private void roll() {
        Replica replica = dice.pick(running());
        replica.roll();
        note("roll", replica, "at " + replica.end());
    }

    private void upgradeFormat() {
        if (topic.hasOldFormat()) {
            topic.upgradeFormat();
            running().forEach(r -> r.log().call("updateConfig", release.logConfig(topic.config)));
            note("upgrade", leader, "of the message format at " + leader.end());
        }
    }
}
