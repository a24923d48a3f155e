import java.io.File;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Sets bean properties from text. ActiveMQ's own IntrospectionSupport would ignore unknown names and bad values. */
final class Beans {
    /** The last name of a path whose value is the class of a new bean. */
    static final String CLASS = "class";

    private static final Map<Class<?>, Function<String, Object>> PARSERS = Map.of(
            String.class, text -> text,
            File.class, File::new,
            boolean.class, Beans::parseBoolean,
            Boolean.class, Beans::parseBoolean,
            byte.class, Byte::valueOf,
            short.class, Short::valueOf,
            int.class, Integer::valueOf,
            long.class, Long::valueOf,
            float.class, Float::valueOf,
            double.class, Double::valueOf);

    /** Sets the property at the end of a path of getters, such as `systemUsage`, `memoryUsage`, `limit`. */
    static void set(Object bean, List<String> path, String value) throws ReflectiveOperationException {
        if (path.isEmpty()) {
            throw new IllegalArgumentException("the name of a property must follow");
        }
        String name = path.get(0);
        List<String> rest = path.subList(1, path.size());
        if (rest.equals(List.of(CLASS))) {
            Object created = create(value, Object.class);
            Method setter = methods(bean, "set", name, 1).stream()
                    .filter(it -> it.getParameterTypes()[0].isInstance(created))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(value + " is not a " + name));
            invoke(setter, bean, created);
        } else if (rest.isEmpty()) {
            Method setter = methods(bean, "set", name, 1).stream()
                    .filter(it -> PARSERS.containsKey(it.getParameterTypes()[0]))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(name + " is no text, number or switch"));
            invoke(setter, bean, PARSERS.get(setter.getParameterTypes()[0]).apply(value));
        } else {
            Object child = invoke(methods(bean, "get", name, 0).get(0), bean);
            if (child == null) {
                throw new IllegalArgumentException(name + " does not exist: set its `" + CLASS + "` too");
            }
            set(child, rest, value);
        }
    }

    static <T> T create(String className, Class<T> type) throws ReflectiveOperationException {
        Class<?> found;
        try {
            found = Class.forName(className);
        } catch (ClassNotFoundException error) {
            throw new IllegalArgumentException("neither the release nor original.plugins has the class " + className);
        }
        if (!type.isAssignableFrom(found)) {
            throw new IllegalArgumentException(className + " is not a " + type.getSimpleName());
        }
        return type.cast(found.getConstructor().newInstance());
    }

    /** The accessors of a property. Never empty, and sorted because the order of reflection is not specified. */
    private static List<Method> methods(Object bean, String prefix, String property, int parameters) {
        List<Method> methods = Arrays.stream(bean.getClass().getMethods())
                .filter(it -> it.getName().equalsIgnoreCase(prefix + property) && it.getParameterCount() == parameters)
                .sorted(Comparator.comparing(Method::toString))
                .toList();
        if (methods.isEmpty()) {
            throw new IllegalArgumentException(bean.getClass().getSimpleName() + " has no property " + property);
        }
        return methods;
    }

    private static Object invoke(Method method, Object bean, Object... arguments) throws IllegalAccessException {
        try {
            return method.invoke(bean, arguments);
        } catch (InvocationTargetException error) {
            throw new IllegalArgumentException(error.getCause().toString());
        }
    }

    private static Object parseBoolean(String text) {
        if (!List.of("true", "false").contains(text)) {
            throw new IllegalArgumentException(text + " is neither true nor false");
        }
        return text.equals("true");
    }
}
