package oracle.history;

import java.util.List;
import java.util.Properties;

/** The random settings of a history's topic. Segments are small, so that a short history has several. */
final class Topic {
    private static final String FORMAT = "message.format.version";

    final Properties config = new Properties();
    final int segmentBytes;
    private final String policy;

    Topic(Release release, Dice dice) {
        segmentBytes = dice.pick(List.of(5_000, 10_000, 40_000));
        policy = dice.pick(List.of("delete", "delete", "compact", "compact,delete"));
        config.put(release.segmentBytesSetting(), Integer.toString(segmentBytes));
        config.put("segment.index.bytes", "12000");
        config.put("index.interval.bytes", dice.pick(List.of("1", "500", "4096")));
        config.put("cleanup.policy", policy);
        config.put("delete.retention.ms", dice.pick(List.of("0", "86400000")));
        config.put("retention.ms", "-1");
        config.put("message.timestamp.type", dice.oneIn(8) ? "LogAppendTime" : "CreateTime");
        config.put("preallocate", Boolean.toString(dice.oneIn(12)));
        if (release.writesOldFormats() && dice.oneIn(3)) {
            config.put(FORMAT, dice.pick(List.of("0.9.0", "0.10.2")));
        }
    }

    boolean isCompacted() {
        return policy.contains("compact");
    }

    boolean allowsDeleteRecords() {
        return policy.contains("delete");
    }

    boolean hasOldFormat() {
        return config.containsKey(FORMAT);
    }

    void upgradeFormat() {
        config.remove(FORMAT);
    }
}
