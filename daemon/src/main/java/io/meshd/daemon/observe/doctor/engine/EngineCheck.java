package io.meshd.daemon.observe.doctor.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FindingCode;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.host.firewall.SourceNat;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Checks that the node's Docker Engine responds and has its NAT rules, if the node has one. */
public record EngineCheck(Engine engine) implements Check {
  static final Path CONFIG = Path.of("/etc/docker/daemon.json");
  private static final Duration LIMIT = Duration.ofSeconds(7);

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    judge(engine, LIMIT, notes);
    if (namesResolver()) {
      notes.note(
          FindingCode.ENGINE_DNS_SETTING,
          ("%s names %s as DNS server: containers have no external DNS while meshd is stopped,"
                  + " or on a bridge with a chosen name")
              .formatted(CONFIG, NodeNamespace.RESOLVER),
          "remove it from `dns` and restart Docker: containers resolve services without it");
    }
  }

  private static boolean namesResolver() {
    try {
      return Files.readString(CONFIG).contains('"' + NodeNamespace.RESOLVER + '"');
    } catch (IOException _) {
      return false; // the file is optional
    }
  }

  /** Returns false if the Engine is not running, and blocks if it hangs. */
  private static boolean ping(Engine engine) throws IOException {
    if (!engine.answers()) {
      return false;
    }
    engine.call("GET", null, "/_ping", null).close();
    return true;
  }

  /** The default bridge stands for all: its option is off if the Engine manages no rules. */
  private static boolean lacksNat(Engine engine) throws IOException {
    JsonNode bridge = engine.find("/networks/bridge");
    if (bridge == null
        || !bridge.at("/Options/com.docker.network.bridge.enable_ip_masquerade").asBoolean()) {
      return false;
    }
    String subnet = bridge.at("/IPAM/Config/0/Subnet").asText();
    return subnet.contains(".") && SourceNat.isMissing(subnet);
  }

  /** {@link StoppedEngineCheck} reports an Engine that is not running. */
  static void judge(Engine engine, Duration limit, Notes notes)
      throws IOException, InterruptedException {
    var response = NodeRequests.ask(List.of(engine), limit, EngineCheck::ping).getFirst();
    Boolean running = response.answer();
    if (running == null) {
      notes.error(
          FindingCode.ENGINE_UNRESPONSIVE,
          "the Docker Engine does not respond, so containers cannot start or stop on this node: "
              + response.failure(),
          "see `journalctl -u docker`, and restart Docker if it hangs");
    } else if (running && lacksNat(engine)) {
      notes.error(
          FindingCode.ENGINE_NAT_MISSING,
          "the Docker Engine's NAT rules are missing, so containers on its bridges have no egress",
          "restart Docker, which restores its rules, and keep the firewall from flushing them");
    } else if (running) {
      notes.ok("the Docker Engine is running");
      checkLabels(engine, notes);
    }
  }

  /** The labels of tasks are reported for their services. */
  private static void checkLabels(Engine engine, Notes notes) throws IOException {
    for (JsonNode container : engine.document("/containers/json")) {
      JsonNode labels = container.path("Labels");
      if (labels.has(LabelKeys.TASK)) {
        continue;
      }
      String name = container.at("/Names/0").asText().replaceFirst("^/", "");
      for (String text : LabelKeys.onContainer(labels)) {
        notes
            .of("rules")
            .about("container", name)
            .warning(
                FindingCode.LABEL_IGNORED,
                "container " + name + ": " + text,
                "run it as a service with this label, or remove the label");
      }
    }
  }
}
