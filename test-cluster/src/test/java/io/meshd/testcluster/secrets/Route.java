package io.meshd.testcluster.secrets;

import io.meshd.api.Access;
import io.meshd.api.Paths;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.node.Node;
import io.meshd.daemon.node.config.ConfigReader;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A route of the API socket or of port 2377. */
record Route(Routes.Access access, String method, String pattern) {
  /** The routes that a node registers. It is never started, and its files are in the directory. */
  static List<Route> all(Path directory) throws Exception {
    List<Route> all = new ArrayList<>();
    Routes recording =
        new Routes() {
          @Override
          public void add(Access access, String method, String pattern, Handler handler) {
            all.add(new Route(access, method, pattern));
          }

          @Override
          public void addFallback(Handler handler) {}
        };
    try (Node node =
        new Node(
            new ConfigReader()
                .read(
                    "--config=/dev/null",
                    "--data-dir=" + directory.resolve("data"),
                    "--run-dir=" + directory.resolve("run"),
                    "--docker-socket=" + directory.resolve("docker.sock"),
                    "--plugin-socket=" + directory.resolve("plugin.sock")))) {
      Object api = accessible(Node.class.getDeclaredMethod("api")).invoke(node);
      accessible(api.getClass().getDeclaredMethod("addRoutes", Routes.class))
          .invoke(api, recording);
    }
    // These two are registered with their listeners.
    all.add(new Route(Routes.Access.LOCAL, "GET", "/metrics"));
    all.add(new Route(Routes.Access.LOCAL, "GET", Paths.PAGE));
    return all;
  }

  private static Method accessible(Method method) {
    method.setAccessible(true);
    return method;
  }

  boolean isOnSocket() {
    return access == Routes.Access.LOCAL || access == Routes.Access.LOCAL_AND_NODES;
  }

  boolean isOnControlPort() {
    return access != Routes.Access.LOCAL;
  }

  /** The segment before the first parameter, such as "services"; empty without parameters. */
  String collection() {
    return pattern.contains("{") ? pattern.replaceFirst(".*?([^/]*)/\\{.*", "$1") : "";
  }

  String path(String parameter) {
    return pattern.replaceAll("\\{[^}]*}", parameter);
  }
}
