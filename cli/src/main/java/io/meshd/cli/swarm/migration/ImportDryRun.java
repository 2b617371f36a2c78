package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/** Prints a dry run of a plan. The daemon validates the requests as it would real ones. */
final class ImportDryRun {
  /** Stands for the content of secrets and configs, in base64. */
  private static final String CONTENT = "eA==";

  private static final String REFUSED = "would be rejected";

  private final Session session;
  private final ImportPlan plan;
  private final SecretContents secrets;

  ImportDryRun(Session session, ImportPlan plan, SecretContents secrets) {
    this.session = session;
    this.plan = plan;
    this.secrets = secrets;
  }

  /**
   * Changes nothing, and returns the exit code that the import would have.
   *
   * @param swarm the Docker Swarm: a node in no cluster takes its address pool for the new one
   */
  int run(JsonNode swarm) {
    List<ImportStep> steps = plan.steps();
    List<DryRuns.Call> calls = new ArrayList<>();
    for (ImportStep step : steps) {
      if (step instanceof ImportStep.Create create && !lacksContent(create)) {
        calls.add(new DryRuns.Call(create.path(), create.id(), body(create)));
      }
    }
    Iterator<DryRuns.Answer> answers = Arrays.asList(ask(swarm, calls)).iterator();
    ImportReport report = new ImportReport(session, steps);
    for (ImportStep step : steps) {
      switch (step) {
        case ImportStep.Present present -> report.present(present);
        case ImportStep.Container container -> report.container(container);
        case ImportStep.LeftOut leftOut -> report.leftOut(leftOut);
        case ImportStep.Update update -> report.changed(update, "would be updated", update.notes());
        case ImportStep.Create create when lacksContent(create) ->
            report.refused(create, REFUSED, secrets.reason());
        case ImportStep.Create create -> show(report, create, answers.next());
      }
    }
    return report.end("Nothing was changed: %d would be created or updated.");
  }

  private static boolean isSecret(ImportStep.Create step) {
    return step.kind().equals("secret");
  }

  private boolean lacksContent(ImportStep.Create step) {
    return isSecret(step) && secrets.missing(step.name());
  }

  private DryRuns.Answer[] ask(JsonNode swarm, List<DryRuns.Call> calls) {
    return session
        .api()
        .post(
            Paths.DRY_RUN,
            new DryRuns.Request(
                swarm.path("DefaultAddrPool").valueStream().map(JsonNode::asText).toList(),
                swarm.path("SubnetSize").asInt(),
                calls),
            DryRuns.Answer[].class);
  }

  private ObjectNode body(ImportStep.Create step) {
    ObjectNode body = step.body().deepCopy();
    if (!step.kind().equals("network") && !step.kind().equals("service")) {
      body.put(DryRuns.DATA_SIZE, isSecret(step) ? secrets.size(step.name()) : size(body));
      body.put("Data", CONTENT);
    }
    ServiceTranslation.identify(body, plan.ids());
    return body;
  }

  /** The size of a config's content: base64 has four characters for three bytes. */
  private static long size(JsonNode config) {
    return config.path("Data").asText("").replace("=", "").length() * 3L / 4;
  }

  private void show(ImportReport report, ImportStep.Create step, DryRuns.Answer answer) {
    if (answer.error() != null) {
      report.refused(step, REFUSED, answer.error());
    } else {
      List<String> notes = new ArrayList<>(step.notes());
      if (isSecret(step) && secrets.asked()) {
        notes.add("you will be prompted for its content");
      }
      if (answer.warnings() != null) {
        notes.addAll(answer.warnings());
      }
      report.changed(step, "would be created", notes);
    }
  }
}
