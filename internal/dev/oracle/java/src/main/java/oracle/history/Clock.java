package oracle.history;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/** The time of a history, which only passes when the history says so. */
final class Clock {
    private long now = 1_700_000_000_000L;

    long now() {
        return now;
    }

    void advance(long milliseconds) {
        now += milliseconds;
    }

    /** Returns this clock as Kafka's interface Time. */
    Object asTime() {
        Class<?> time = Dynamic.type("org.apache.kafka.common.utils.Time").asClass();
        return Proxy.newProxyInstance(time.getClassLoader(), new Class<?>[] {time}, this::invoke);
    }

    private Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        return switch (method.getName()) {
            case "milliseconds" -> now;
            case "nanoseconds" -> now * 1_000_000;
            case "sleep" -> null;
            default -> InvocationHandler.invokeDefault(proxy, method, arguments);
        };
    }
}
