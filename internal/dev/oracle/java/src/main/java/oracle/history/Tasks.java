package oracle.history;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** Takes the place of a broker's scheduler, so that the history decides when background tasks run. */
final class Tasks {
    private final Queue<Runnable> immediate = new ArrayDeque<>();
    private final Queue<Runnable> delayed = new ArrayDeque<>();

    /** Runs the tasks without a delay, such as the flush of a rolled segment. */
    void runImmediate() {
        run(immediate);
    }

    /** Runs the tasks that a broker delays, which remove the .deleted files. */
    void runDelayed() {
        run(delayed);
    }

    private static void run(Queue<Runnable> queue) {
        while (!queue.isEmpty()) {
            queue.remove().run();
        }
    }

    /** Returns an implementation of a release's interface Scheduler. */
    Object asScheduler(String interfaceName) {
        return implement(Dynamic.type(interfaceName).asClass(), this::invoke);
    }

    private Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        return switch (method.getName()) {
            case "schedule" -> schedule(arguments[1], (long) arguments[2], (long) arguments[3]);
            // Scala asks for the default values of the delay, the period and their unit.
            case "schedule$default$3" -> 0L;
            case "schedule$default$4" -> -1L;
            case "schedule$default$5" -> TimeUnit.MILLISECONDS;
            case "isStarted" -> true;
            default -> InvocationHandler.invokeDefault(proxy, method, arguments);
        };
    }

    private Object schedule(Object body, long delay, long period) {
        boolean isPeriodic = period > 0; // only the expiry of idle producers, which takes longer than a history
        if (!isPeriodic) {
            Runnable task = body instanceof Runnable r ? r : () -> new Dynamic(body).call("apply");
            (delay == 0 ? immediate : delayed).add(task);
        }
        return implement(ScheduledFuture.class, (future, cancel, arguments) -> true);
    }

    static Object implement(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(Tasks.class.getClassLoader(), new Class<?>[] {type}, handler);
    }
}
