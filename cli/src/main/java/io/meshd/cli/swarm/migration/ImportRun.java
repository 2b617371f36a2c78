package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.registry.RegistryLogins;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Executes an import plan. A rejected object does not stop the remaining steps. */
final class ImportRun {
  private final Session session;
  private final SecretContents secrets;
  private final @Nullable RegistryLogins logins;
  private final List<ImportStep> steps;

  /** IDs here, by those in the Docker Swarm. */
  private final Map<String, String> ids;

  /** The names of the created overlays whose containers have not been awaited yet. */
  private final List<String> newOverlays = new ArrayList<>();

  /** {@code logins}: for the images of services; null to send none. */
  ImportRun(
      Session session, ImportPlan plan, SecretContents secrets, @Nullable RegistryLogins logins) {
    this.session = session;
    this.secrets = secrets;
    this.logins = logins;
    this.steps = plan.steps();
    this.ids = new HashMap<>(plan.ids());
  }

  /** Returns the exit code. */
  int run() {
    ImportReport report = new ImportReport(session, steps);
    for (ImportStep step : steps) {
      if (step.kind().equals("service")) {
        awaitContainers();
      }
      try {
        switch (step) {
          case ImportStep.Present present -> report.present(present);
          case ImportStep.Container container -> report.container(container);
          case ImportStep.LeftOut leftOut -> report.leftOut(leftOut);
          case ImportStep.Update update -> {
            session.api().call("POST", update.path(), update.body());
            report.changed(update, "updated", update.notes());
          }
          case ImportStep.Create create -> report.changed(create, "created", create(create));
        }
      } catch (Failure e) {
        report.refused(step, "rejected", e.text());
      }
    }
    awaitContainers();
    return report.end("%d created or updated. Run 'meshctl service ls' to check the services.");
  }

  private void awaitContainers() {
    List<String> missing = ContainerWait.await(session, steps, newOverlays);
    newOverlays.clear();
    if (!missing.isEmpty()) {
      session
          .err()
          .printf(
              "Some containers have not started (%s): check them there with docker ps -a.%n",
              String.join(", ", missing));
    }
  }

  /** Creates the object and returns the notes and warnings to print for it. */
  private List<String> create(ImportStep.Create step) {
    ObjectNode body = step.body().deepCopy();
    if (step.kind().equals("secret")) {
      body.put("Data", Base64.getEncoder().encodeToString(secrets.of(step.name())));
    }
    ServiceTranslation.identify(body, ids);
    String path =
        step.homes().isEmpty()
            ? step.path()
            : Paths.IMPORT_SERVICE + "?homes=" + ApiClient.encode(Json.text(step.homes()));
    JsonNode answer = session.api().post(path, login(body), body, JsonNode.class);
    // Networks return "Id", all other objects "ID".
    ids.put(step.id(), answer.path("ID").asText(answer.path("Id").asText()));
    if (body.path("Driver").asText().equals("overlay")) {
      newOverlays.add(step.name());
    }
    List<String> notes = new ArrayList<>(step.notes());
    answer.path("Warnings").forEach(warning -> notes.add(warning.asText()));
    return notes;
  }

  private Map<String, String> login(ObjectNode body) {
    String image = body.at("/TaskTemplate/ContainerSpec/Image").asText("");
    return logins == null || image.isEmpty()
        ? Map.of()
        : Map.of("X-Registry-Auth", logins.header(image));
  }
}
