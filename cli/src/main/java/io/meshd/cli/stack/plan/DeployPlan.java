package io.meshd.cli.stack.plan;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A deploy that the manager has checked as a whole, and that has changed nothing yet. The caller
 * runs {@link #prepare}, and passes each service to {@link #send} when its {@link #dependencies}
 * are ready and {@link #stopFor} has finished. {@link #finish} ends a success, and {@link #recover}
 * a failure.
 */
public interface DeployPlan {
  void printDryRun();

  /** Creates what the services need. */
  void prepare();

  /**
   * For each service's name, the services for which it waits; in an order in which they can start.
   */
  Map<String, Map<String, StartCondition>> dependencies();

  /** False for the plan of a rollback. */
  default boolean isDeploy() {
    return true;
  }

  /** The names of the services that the plan removes. */
  default Collection<String> pruned() {
    return List.of();
  }

  /** The specs that a deploy is to send, after {@link #prepare}. */
  default Collection<JsonNode> specs() {
    return List.of();
  }

  /** Whether a deploy does more than scale, restart or start its services. */
  default boolean changesRelease() {
    return false;
  }

  /** Whether sending replaces the service's tasks; for a job, whether it changes the job. */
  boolean replaces(String name);

  /** The names of the services that {@link #stopFor} stops. */
  default List<String> stoppedFor(String name) {
    return List.of();
  }

  /** Stops what must not run beside the service, and returns the names of those that still do. */
  default List<String> stopFor(String name) {
    return List.of();
  }

  /**
   * Creates or updates a service, and returns a line that says so. It can be repeated after an
   * error.
   *
   * @param deploy the ID by which a rollback finds the changes of this deploy
   */
  String send(String name, String deploy);

  /** Returns lines for the error, each after a line feed. */
  default String recover(Set<String> failed) {
    return "";
  }

  default void finish() {}

  /** The path that creates a service, whose slots start with the data of that node if it is set. */
  static String creation(String deploy, @Nullable String nodeId) {
    String path = inDeploy(Paths.SERVICES + "/create", deploy);
    return nodeId == null ? path : path + "&" + Paths.DATA_ON + "=" + nodeId;
  }

  /** The path of a call that creates or updates a service, with the deploy's ID. */
  static String inDeploy(String path, String deploy) {
    return path + (path.contains("?") ? "&" : "?") + "deploy=" + deploy;
  }
}
