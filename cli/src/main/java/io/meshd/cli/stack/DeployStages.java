package io.meshd.cli.stack;

import io.meshd.cli.format.HumanText;
import io.meshd.cli.service.Progress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** The services that a deploy holds back until their dependencies are ready. */
final class DeployStages {
  /** Each one's unmet dependencies. */
  private final Map<String, Set<String>> held = new LinkedHashMap<>();

  private final Set<String> optional = new HashSet<>();
  private final Consumer<String> sender;
  private final boolean detach;

  /**
   * @param dependencies of each service, and whether it requires them
   * @param detach whether the deploy ends when it has sent the last service
   */
  DeployStages(
      Map<String, Map<String, Boolean>> dependencies, Consumer<String> sender, boolean detach) {
    this.sender = sender;
    this.detach = detach;
    dependencies.forEach(
        (name, targets) -> {
          held.put(name, new TreeSet<>(targets.keySet()));
          optional.addAll(targets.keySet());
        });
    optional.removeIf(
        name ->
            dependencies.values().stream().anyMatch(targets -> targets.getOrDefault(name, false)));
  }

  /** For a stack file, whose services the docker client has sent. */
  static DeployStages none() {
    return new DeployStages(Map.of(), _ -> {}, false);
  }

  /** Sends the services that wait for nothing. One that fails stays due. */
  void sendDue() {
    for (String name :
        held.entrySet().stream()
            .filter(one -> one.getValue().isEmpty())
            .map(Map.Entry::getKey)
            .toList()) {
      sender.accept(name);
      held.remove(name);
    }
  }

  /** Ends the wait for a service. */
  void release(String dependency) {
    held.values().forEach(targets -> targets.remove(dependency));
  }

  /** Whether there are services to send in spite of these failed ones. */
  boolean continuesWithout(Set<String> failed) {
    return !held.isEmpty() && optional.containsAll(failed);
  }

  boolean allSent() {
    return held.isEmpty();
  }

  boolean mayDetach() {
    return detach && allSent();
  }

  void show(Progress progress) {
    held.forEach(
        (name, targets) ->
            progress.show(
                name,
                HumanText.ellipsis(
                    "waiting for " + String.join(", ", targets),
                    Math.max(12, 76 - name.length()))));
  }

  /** A line for an error, after a line feed; empty if all services were sent. */
  String describeHeld() {
    return allSent()
        ? ""
        : "\nThese services were held back, and change only when you deploy again: "
            + String.join(", ", held.keySet());
  }
}
