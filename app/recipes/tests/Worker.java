package recipes.tests;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Runs Java handlers for harness.py, which describes the protocol. */
final class Worker {
  private static final Gson JSON = new Gson();
  private static final BufferedReader INPUT =
      new BufferedReader(new InputStreamReader(System.in, UTF_8));

  private record Command(String folder, String function, List<JsonElement> args, String url) {}

  private record Answer(Object value, String error) {}

  public static void main(String[] args) throws Exception {
    while (true) {
      Command command = receive(Command.class);
      var ending = new JsonObject();
      try (var connection = Postgres.at(command.url()).getConnection()) {
        ending.add("returned", JSON.toJsonTree(call(command, stepped(connection))));
      } catch (InvocationTargetException error) {
        ending.addProperty("raised", error.getCause().toString());
      }
      System.out.println(ending);
    }
  }

  private static Object call(Command command, Connection connection)
      throws ReflectiveOperationException {
    Path variant = Path.of(command.folder()).getParent().getFileName();
    Object handler = create(variant + ".Handler", create(variant + ".Database", connection));
    var method = Arrays.stream(handler.getClass().getDeclaredMethods())
        .filter(it -> it.getName().equalsIgnoreCase(command.function().replace("_", "")))
        .findFirst().orElseThrow();
    var args = new Object[method.getParameterCount()];
    Arrays.setAll(args, i -> argument(command.args().get(i), method.getParameterTypes()[i]));
    method.setAccessible(true);
    Object result = method.invoke(handler, args);
    // The scenarios know SOLD_OUT as "sold-out".
    return result instanceof Enum<?> outcome
        ? outcome.name().toLowerCase(Locale.ROOT).replace('_', '-')
        : result;
  }

  private static Object create(String className, Object argument)
      throws ReflectiveOperationException {
    var constructor = Class.forName(className).getDeclaredConstructors()[0];
    constructor.setAccessible(true);
    return constructor.newInstance(argument);
  }

  /** Makes a value of the wanted type. An interface becomes a step of the test. */
  private static Object argument(JsonElement value, Class<?> wanted) {
    if (!wanted.isInterface()) {
      return JSON.fromJson(value, wanted);
    }
    String name = value.getAsJsonObject().get("callback").getAsString();
    return proxy(wanted, (self, method, args) -> args == null ? step(name) : step(name, args));
  }

  /** The same connection, waiting for the test before each statement. */
  private static Connection stepped(Connection real) {
    return proxy(Connection.class, (self, method, args) -> {
      if (method.getName().equals("prepareStatement")) {
        step(args[0].toString());
      } else if (method.getName().equals("setAutoCommit") && args[0].equals(false)) {
        step("begin");
      } else if (method.getName().equals("commit")) {
        step("commit");
      }
      try {
        return method.invoke(real, args);
      } catch (InvocationTargetException error) {
        throw error.getCause();
      }
    });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    var loader = Worker.class.getClassLoader();
    return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, handler));
  }

  private static Object step(String name, Object... args) throws IOException {
    System.out.println(JSON.toJson(Map.of("step", name, "args", args)));
    Answer answer = receive(Answer.class);
    if (answer.error() != null) {
      throw new IOException(answer.error());
    }
    return answer.value();
  }

  private static <T> T receive(Class<T> type) throws IOException {
    String line = INPUT.readLine();
    if (line == null) {
      System.exit(0);
    }
    return JSON.fromJson(line, type);
  }
}
