package oracle;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;

import org.apache.kafka.metadata.PartitionRegistration;

/** Every state that the controller gives one partition, and what each event makes of it. */
final class ElectionsCmd {
    /** The order is that of the constants in the Go package elections. */
    private enum Kind { FENCE, UNFENCE, REGISTER_CLEAN, REGISTER_CRASHED, JOIN, LAG }

    private record Event(Kind kind, int broker) { }

    private final Req settings;
    private final int replicas;

    private ElectionsCmd(Req settings) {
        this.settings = settings;
        this.replicas = (int) settings.num("replicas");
    }

    /** Returns one line for each state, in the format of the Go package's table. */
    static List<String> run(Req settings) throws Exception {
        return new ElectionsCmd(settings).explore();
    }

    private List<String> explore() throws Exception {
        List<List<Event>> histories = new ArrayList<>(List.of(List.of()));
        Map<String, Integer> numbers = new HashMap<>(Map.of(state(after(List.of())), 0));
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < histories.size(); i++) {
            StringJoiner line = new StringJoiner(" ").add(state(after(histories.get(i))));
            for (Event event : events()) {
                List<Event> longer = new ArrayList<>(histories.get(i));
                longer.add(event);
                String next = state(after(longer));
                if (numbers.putIfAbsent(next, histories.size()) == null) histories.add(longer);
                line.add(numbers.get(next).toString());
            }
            lines.add(line.toString());
        }
        return lines;
    }

    private List<Event> events() {
        List<Event> events = new ArrayList<>();
        for (int broker = 1; broker <= replicas; broker++) {
            for (Kind kind : Kind.values()) events.add(new Event(kind, broker));
        }
        return events;
    }

    private Controller after(List<Event> history) throws Exception {
        Controller c = new Controller(replicas, (int) settings.num("minIsr"), settings.bool("elr", false), settings.bool("unclean", false));
        for (Event event : history) play(c, event);
        return c;
    }

    /** An event that can't happen in this state changes nothing. */
    private static void play(Controller c, Event event) throws Exception {
        int broker = event.broker();
        PartitionRegistration p = c.partition();
        List<Integer> isr = Arrays.stream(p.isr).boxed().collect(Collectors.toCollection(ArrayList::new));
        boolean follows = p.leader > 0 && p.leader != broker;
        switch (event.kind()) {
            case FENCE -> {
                if (c.active(broker)) c.fence(broker);
            }
            case UNFENCE -> {
                if (!c.active(broker)) c.unfence(broker);
            }
            case REGISTER_CLEAN -> c.register(broker, true);
            case REGISTER_CRASHED -> c.register(broker, false);
            case JOIN -> {
                if (follows && !isr.contains(broker)) {
                    isr.add(broker);
                    c.alterIsr(isr);
                }
            }
            case LAG -> {
                if (follows && isr.contains(broker)) {
                    isr.remove(Integer.valueOf(broker));
                    c.alterIsr(isr);
                }
            }
        }
    }

    private String state(Controller c) throws Exception {
        PartitionRegistration p = c.partition();
        int[] active = new int[replicas];
        for (int broker = 1; broker <= replicas; broker++) {
            if (c.active(broker)) active[broker - 1] = broker;
        }
        return String.join(" ", digits(p.leader), digits(p.isr), digits(p.elr), digits(p.lastKnownElr), digits(active));
    }

    private static String digits(int... brokers) {
        String all = Arrays.stream(brokers).filter(b -> b > 0).sorted().mapToObj(Integer::toString).collect(Collectors.joining());
        return all.isEmpty() ? "-" : all;
    }
}
