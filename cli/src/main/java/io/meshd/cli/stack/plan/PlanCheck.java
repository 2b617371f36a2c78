package io.meshd.cli.stack.plan;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.http.ApiClient;
import java.io.PrintStream;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets the manager try the calls of a deploy on a copy of the state, and says what they would do.
 */
public final class PlanCheck {
  private static final String FORCE_UPDATE = "TaskTemplate.ForceUpdate";

  /** By the calls' IDs, which are also the subjects of their errors. */
  private final Map<String, DryRuns.Answer> answers = new LinkedHashMap<>();

  private final List<DryRuns.Call> calls;

  public PlanCheck(ApiClient api, List<DryRuns.Call> calls) {
    this.calls = calls;
    DryRuns.Answer[] responses =
        api.post(Paths.DRY_RUN, new DryRuns.Request(null, null, calls), DryRuns.Answer[].class);
    for (int i = 0; i < responses.length; i++) {
      answers.put(calls.get(i).id(), responses[i]);
    }
  }

  /**
   * The call that stores a secret or config. Only a template's content is sent, which the manager
   * checks.
   *
   * @param path {@link Paths#SECRETS} or {@link Paths#CONFIGS}
   */
  public static DryRuns.Call storing(String path, JsonNode spec, boolean exists) {
    ObjectNode body = spec.deepCopy();
    if (!body.hasNonNull("Templating") && body.hasNonNull("Data")) {
      byte[] content = Base64.getDecoder().decode(body.remove("Data").asText());
      body.put(DryRuns.DATA_SIZE, content.length).put(DryRuns.DATA_DIGEST, DryRuns.digest(content));
    }
    String noun = path.equals(Paths.SECRETS) ? "secret " : "config ";
    return new DryRuns.Call(
        path + (exists ? DryRuns.UPDATE : "/create"), noun + body.path("Name").asText(), body);
  }

  /** The ID of the node on which the service of that call is to start; null for any. */
  public @Nullable String node(String id) {
    DryRuns.Answer answer = answers.get(id);
    return answer == null ? null : answer.node();
  }

  public boolean refuses(String id) {
    DryRuns.Answer answer = answers.get(id);
    return answer != null && answer.error() != null;
  }

  /** Whether that call is an update that replaces the service's tasks. */
  public boolean replacesTasks(String id) {
    return change(id).filter(DryRuns.Change::replacesTasks).isPresent();
  }

  /** Like {@link #replacesTasks}, but false for an update that is only forced. */
  public boolean changesTasks(String id) {
    List<String> ofTasks =
        change(id).stream()
            .flatMap(change -> change.fields().stream())
            .map(DryRuns.Field::path)
            .filter(path -> path.startsWith("TaskTemplate."))
            .toList();
    return replacesTasks(id) && !ofTasks.equals(List.of(FORCE_UPDATE));
  }

  /** Whether that call is an update that leaves the spec as it is. */
  public boolean changesNothing(String id) {
    return change(id).filter(change -> change.fields().isEmpty()).isPresent();
  }

  /** See {@link DeployPlan#changesRelease}. */
  public boolean changesRelease() {
    return calls.stream()
        .filter(call -> call.path().startsWith(Paths.SERVICES))
        .anyMatch(
            call ->
                change(call.id())
                    .filter(
                        change -> change.fields().stream().allMatch(PlanCheck::isOutsideRelease))
                    .isEmpty());
  }

  private static boolean isOutsideRelease(DryRuns.Field field) {
    return List.of(FORCE_UPDATE, "Mode.Replicated.Replicas").contains(field.path())
        || ComposeLabels.OUTSIDE_RELEASES.contains(field.path().replaceFirst("^Labels[.]", ""));
  }

  private Optional<DryRuns.Change> change(String id) {
    return Optional.ofNullable(answers.get(id)).map(DryRuns.Answer::change);
  }

  public List<String> errors() {
    return lines(
        answer ->
            Stream.ofNullable(answer.error())
                .map(error -> error.replaceFirst("^rpc error: code = \\w+ desc = ", "")));
  }

  public List<String> warnings() {
    return lines(answer -> Stream.ofNullable(answer.warnings()).flatMap(List::stream));
  }

  private List<String> lines(Function<DryRuns.Answer, Stream<String>> texts) {
    return answers.entrySet().stream()
        .flatMap(one -> texts.apply(one.getValue()).map(text -> one.getKey() + ": " + text))
        .toList();
  }

  /** Describes the calls that concern no service, except those that change nothing. */
  public void printOthers(PrintStream out) {
    for (DryRuns.Call call : calls) {
      DryRuns.Change change = Objects.requireNonNull(answers.get(call.id())).change();
      if (!call.path().startsWith(Paths.SERVICES)
          && (change == null || !change.fields().isEmpty())) {
        out.println((change == null ? "Would create " : "Would update ") + call.id());
        Stream.ofNullable(change)
            .flatMap(one -> one.fields().stream())
            .forEach(field -> print(out, field));
      }
    }
  }

  /** Describes the update of a service by the call with this ID. */
  public void printUpdate(PrintStream out, String id, String service, boolean job) {
    DryRuns.Change change =
        Objects.requireNonNull(Objects.requireNonNull(answers.get(id)).change());
    if (change.fields().isEmpty()) {
      out.println(
          job ? "Would run job " + service + " again" : "Service " + service + " is unchanged");
      return;
    }
    out.println(
        "Would update service %s, %s".formatted(service, job ? "and run it" : effect(change)));
    change.fields().forEach(field -> print(out, field));
  }

  private static String effect(DryRuns.Change change) {
    if (change.replacesTasks()) {
      return "and replace its tasks";
    }
    return change.fields().stream()
            .anyMatch(field -> field.path().startsWith("TaskTemplate.Placement"))
        ? "and replace the tasks whose nodes no longer match"
        : "without restarting a task";
  }

  private static void print(PrintStream out, DryRuns.Field field) {
    String name = field.path().replaceFirst("^TaskTemplate[.](ContainerSpec[.])?", "");
    out.println(
        "  "
            + PlainText.line(
                field.to() == null ? name : name + ": " + field.from() + " -> " + field.to()));
  }
}
