import java.io.*;
import java.lang.reflect.*;
import java.net.InetSocketAddress;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Runs Kafka's own main many times in one JVM, which costs a tenth of a JVM for each start.
 *
 * <p>The line "DIR PORT" starts a broker with DIR/server.properties, and a ZooKeeper on PORT if
 * DIR/zookeeper exists. The next line stops both. Events are lines in DIR/server.log. It uses
 * reflection, so that one class serves every release.
 */
public final class Brokers {
    /** The threads of one broker. Those that a failed broker leaves can't speak for the next. */
    static final class Run extends ThreadGroup {
        final PrintStream log;
        final AtomicBoolean over = new AtomicBoolean();
        volatile Runnable shutdown = () -> {};

        Run(File dir) throws IOException {
            super(dir.getName());
            log = new PrintStream(new File(dir, "server.log"));
        }

        static void ofThisThread(Consumer<Run> action) {
            if (Thread.currentThread().getThreadGroup() instanceof Run run) action.accept(run);
        }

        void end() throws InterruptedException, TimeoutException {
            boolean failed = over.getAndSet(true);
            Thread hook = new Thread(this, shutdown);
            hook.start();
            hook.join(failed ? 15_000 : 60_000);
            if (hook.isAlive()) throw new TimeoutException("the broker doesn't shut down");
        }

        void exit() {
            if (!over.getAndSet(true)) log.println("\n== exit");
        }
    }

    public static void main(String[] args) throws Exception {
        PrintStream answers = System.out;
        System.setErr(new PrintStream(new OutputStream() {
            @Override public void write(int b) { write(new byte[] {(byte) b}, 0, 1); }

            @Override public void write(byte[] b, int from, int length) {
                Run.ofThisThread(run -> { if (!run.over.get()) run.log.write(b, from, length); });
            }
        }));
        System.setOut(System.err);
        trapExit();
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in));
        try {
            for (String line; (line = orders.readLine()) != null; ) {
                int space = line.lastIndexOf(' ');
                File dir = new File(line.substring(0, space));
                try (AutoCloseable zooKeeper = zooKeeper(new File(dir, "zookeeper"), Integer.parseInt(line.substring(space + 1)))) {
                    Run run = start(dir);
                    orders.readLine();
                    run.end();
                }
                answers.println(Thread.activeCount() < 1000 ? "stopped" : "failed brokers have left too many threads");
            }
        } catch (Throwable e) {
            answers.println(e + " " + e.getCause());
        }
        Runtime.getRuntime().halt(0);
    }

    static Run start(File dir) throws Exception {
        Run run = new Run(dir);
        Method main = Class.forName("kafka.Kafka").getMethod("main", String[].class);
        new Thread(run, () -> {
            try {
                main.invoke(null, (Object) new String[] {new File(dir, "server.properties").getPath()});
            } catch (ReflectiveOperationException e) {
                e.getCause().printStackTrace();
            }
            run.exit();
        }).start();
        return run;
    }

    static void trapExit() throws Exception {
        Class<?> exit;
        try {
            exit = Class.forName("org.apache.kafka.common.utils.Exit");
        } catch (ClassNotFoundException moved) {
            exit = Class.forName("org.apache.kafka.common.utils.internals.Exit");
        }
        for (Method setter : exit.getMethods()) {
            if (!setter.getName().startsWith("set")) continue;
            setter.invoke(null, Proxy.newProxyInstance(exit.getClassLoader(), setter.getParameterTypes(), (proxy, method, args) -> {
                if (args[1] instanceof Runnable hook) {
                    Run.ofThisThread(run -> run.shutdown = hook);
                    return null;
                }
                Run.ofThisThread(Run::exit);
                throw new IllegalStateException("the process would have ended");
            }));
        }
    }

    static AutoCloseable zooKeeper(File dir, int port) throws Exception {
        if (!dir.exists()) return null;
        Class<?> server = Class.forName("org.apache.zookeeper.server.ZooKeeperServer");
        Class<?> factory = Class.forName("org.apache.zookeeper.server.ServerCnxnFactory");
        Object listener = factory.getMethod("createFactory", InetSocketAddress.class, int.class)
            .invoke(null, new InetSocketAddress("127.0.0.1", port), 0);
        factory.getMethod("startup", server)
            .invoke(listener, server.getConstructor(File.class, File.class, int.class).newInstance(dir, dir, 2000));
        return () -> factory.getMethod("shutdown").invoke(listener);
    }
}
