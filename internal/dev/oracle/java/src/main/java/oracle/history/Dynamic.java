package oracle.history;

import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * An object or a class of Kafka whose members are looked up at run time, because the oracle is compiled against only
 * one release. Arguments may be plain values or other Dynamics.
 */
record Dynamic(Object value) {
    private static final Map<String, Dynamic> TYPES = new HashMap<>();
    private static final Map<Class<?>, Map<String, List<Method>>> METHODS = new HashMap<>();

    static Dynamic type(String name) {
        return TYPES.computeIfAbsent(name, n -> new Dynamic(reflect(() -> Class.forName(n))));
    }

    /** Returns the instance of a Scala object. */
    static Dynamic scalaObject(String name) {
        return type(name + "$").field("MODULE$");
    }

    /** Calls a method of an object, or a static method of a class. */
    Dynamic call(String name, Object... arguments) {
        Object[] plain = unwrap(arguments);
        List<Method> named = METHODS.computeIfAbsent(asClass(), c -> new HashMap<>()).computeIfAbsent(name, this::methodsNamed);
        Method method = overload(named, name, plain);
        return new Dynamic(reflect(() -> method.invoke(value, plain)));
    }

    Dynamic construct(Object... arguments) {
        Object[] plain = unwrap(arguments);
        Constructor<?> constructor = overload(List.of(asClass().getConstructors()), "<init>", plain);
        return new Dynamic(reflect(() -> constructor.newInstance(plain)));
    }

    Dynamic field(String name) {
        return new Dynamic(reflect(() -> asClass().getField(name).get(value)));
    }

    long asLong() {
        return ((Number) value).longValue();
    }

    Class<?> asClass() {
        return value instanceof Class<?> c ? c : value.getClass();
    }

    /** Converts an optional value of Java or Scala. */
    Optional<Dynamic> asOptional() {
        if (value instanceof OptionalLong number) {
            return number.stream().boxed().findAny().map(Dynamic::new);
        }
        boolean isEmpty = (boolean) call("isEmpty").value;
        return isEmpty ? Optional.empty() : Optional.of(call("get"));
    }

    private List<Method> methodsNamed(String name) {
        List<Method> named = Stream.of(asClass().getMethods(), asClass().getDeclaredMethods())
            .flatMap(Arrays::stream)
            .filter(m -> m.getName().equals(name))
            .toList();
        named.forEach(Method::trySetAccessible);
        return named;
    }

    private <T extends Executable> T overload(List<T> candidates, String name, Object[] arguments) {
        for (T candidate : candidates) {
            if (accepts(candidate.getParameterTypes(), arguments)) {
                return candidate;
            }
        }
        throw new UnsupportedOperationException(asClass().getName() + "." + name + " doesn't accept " + Arrays.toString(arguments));
    }

    private static boolean accepts(Class<?>[] parameters, Object[] arguments) {
        if (parameters.length != arguments.length) {
            return false;
        }
        for (int i = 0; i < arguments.length; i++) {
            Class<?> boxed = MethodType.methodType(parameters[i]).wrap().returnType();
            boolean fits = arguments[i] == null ? !parameters[i].isPrimitive() : boxed.isInstance(arguments[i]);
            if (!fits) {
                return false;
            }
        }
        return true;
    }

    private static Object[] unwrap(Object[] arguments) {
        return Arrays.stream(arguments).map(a -> a instanceof Dynamic d ? d.value : a).toArray();
    }

    private interface Reflection {
        Object run() throws ReflectiveOperationException;
    }

    private static Object reflect(Reflection reflection) {
        try {
            return reflection.run();
        } catch (InvocationTargetException e) {
            throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
