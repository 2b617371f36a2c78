package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Device;
import io.meshd.api.Json;
import io.meshd.cli.grammar.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Translates the settings of a service's process: command, environment, health and privileges. */
record ContainerSettings(PlannedService service, Setting file, ObjectNode container) {
  /** The keys whose values the API takes as they are, with their fields. */
  private static final Map<String, String> PLAIN =
      Map.ofEntries(
          Map.entry("cap_add", "CapabilityAdd"),
          Map.entry("cap_drop", "CapabilityDrop"),
          Map.entry("command", "Args"),
          Map.entry("dns", "DNSConfig/Nameservers"),
          Map.entry("dns_opt", "DNSConfig/Options"),
          Map.entry("dns_search", "DNSConfig/Search"),
          Map.entry("entrypoint", "Command"),
          Map.entry("group_add", "Groups"),
          Map.entry("init", "Init"),
          Map.entry("oom_score_adj", "OomScoreAdj"),
          Map.entry("privileged", "HostAccess/Privileged"),
          Map.entry("read_only", "ReadOnly"),
          Map.entry("stdin_open", "OpenStdin"),
          Map.entry("stop_signal", "StopSignal"),
          Map.entry("sysctls", "Sysctls"),
          Map.entry("tty", "TTY"),
          Map.entry("user", "User"),
          Map.entry("working_dir", "Dir"));

  /** {@code directory}: the base of relative paths. */
  static void translate(PlannedService service, Path directory) {
    ContainerSettings settings = new ContainerSettings(service, service.file, service.container);
    settings.plainValues();
    settings.emptyEntrypoint();
    settings.lists();
    settings.healthCheck();
    service.file.get("devices").items().forEach(settings::device);
    service
        .file
        .get("security_opt")
        .items()
        .forEach(option -> settings.securityOption(option, directory));
  }

  private void plainValues() {
    PLAIN.forEach((key, field) -> file.get(key).copyTo(container, field));
    file.get("stop_grace_period").copyDurationTo(container, "StopGracePeriod");
    file.get("shm_size").copyNumberTo(container, "HostAccess/ShmSize");
    file.get("logging").get("driver").copyTo(service.task, "LogDriver/Name");
    file.get("logging").get("options").copyTo(service.task, "LogDriver/Options");
    file.get("isolation").allowOnly("default");
    file.get("ipc").allowOnly("private");
    file.ignore("attach", "develop", "expose");
    file.ignore("profiles", "label_file"); // Compose has applied them
  }

  /** A spec cannot clear the image's entrypoint, but the command can take its place. */
  private void emptyEntrypoint() {
    Setting entrypoint = file.get("entrypoint");
    if (entrypoint.exists() && String.join("", entrypoint.texts()).isEmpty()) {
      if (container.has("Args")) {
        container.set("Command", container.remove("Args"));
      } else {
        entrypoint.refuse("an empty entrypoint needs a command");
      }
    }
  }

  private void lists() {
    // A name without a value unsets the image's variable.
    file.get("environment")
        .entries()
        .forEach(
            (name, value) ->
                container
                    .withArray("/Env")
                    .add(Setting.literal(value.exists() ? name + "=" + value.text() : name)));
    for (String host : file.get("extra_hosts").texts().stream().sorted().toList()) {
      container.withArray("/Hosts").add(host.replaceFirst("(.*?)[=:](.*)", "$2 $1"));
      if (host.endsWith("host-gateway")) {
        service.localNeeds.add("host-gateway");
      }
    }
    file.get("ulimits")
        .entries()
        .forEach(
            (name, limit) ->
                container
                    .withArray("/Ulimits")
                    .addObject()
                    .put("Name", name)
                    .put("Soft", limit.get("soft").or(limit).number())
                    .put("Hard", limit.get("hard").or(limit).number()));
  }

  private void healthCheck() {
    Setting check = file.get("healthcheck");
    check.get("test").copyTo(container, "Healthcheck/Test");
    check.get("retries").copyTo(container, "Healthcheck/Retries");
    check.get("interval").copyDurationTo(container, "Healthcheck/Interval");
    check.get("timeout").copyDurationTo(container, "Healthcheck/Timeout");
    check.get("start_period").copyDurationTo(container, "Healthcheck/StartPeriod");
    check.get("start_interval").copyDurationTo(container, "Healthcheck/StartInterval");
    // A migration often has its server's image, whose check would stop it halfway.
    if (check.get("disable").flag(false) || service.mustComplete) {
      container.withObject("/Healthcheck").putArray("Test").add("NONE");
    }
  }

  private void device(Setting device) {
    String source = device.get("source").or(device).text();
    String target = device.get("target").text();
    String permissions = device.get("permissions").text();
    container
        .withArray("/HostAccess/Devices")
        .add(
            Device.isCdiName(source)
                ? source
                : Stream.of(source, target, permissions)
                    .filter(part -> !part.isEmpty())
                    .collect(Collectors.joining(":")));
    service.localNeeds.add("device " + source);
  }

  private void securityOption(Setting option, Path directory) {
    ObjectNode privileges = container.withObject("/Privileges");
    String text = option.text().replaceFirst("[=:]", "=");
    Matcher label = Pattern.compile("label=(user|role|type|level):(.+)").matcher(text);
    switch (text) {
      case "no-new-privileges", "no-new-privileges=true" -> privileges.put("NoNewPrivileges", true);
      case "no-new-privileges=false" -> privileges.put("NoNewPrivileges", false);
      case "apparmor=unconfined" -> privileges.putObject("AppArmor").put("Mode", "disabled");
      case "apparmor=docker-default" -> privileges.putObject("AppArmor").put("Mode", "default");
      case "seccomp=unconfined" -> privileges.putObject("Seccomp").put("Mode", "unconfined");
      case "label=disable" -> privileges.withObject("/SELinuxContext").put("Disable", true);
      default -> {
        if (label.matches()) {
          String field =
              Character.toUpperCase(label.group(1).charAt(0)) + label.group(1).substring(1);
          privileges.withObject("/SELinuxContext").put(field, label.group(2));
        } else if (text.startsWith("seccomp=") && !text.equals("seccomp=builtin")) {
          seccompProfile(option, directory.resolve(text.substring("seccomp=".length())));
        } else {
          option.refuse("meshd does not support " + option.text());
        }
      }
    }
  }

  private void seccompProfile(Setting option, Path profile) {
    try {
      byte[] compact = Json.bytes(Json.MAPPER.readTree(Files.readAllBytes(profile)));
      container
          .withObject("/Privileges/Seccomp")
          .put("Mode", "custom")
          .put("Profile", Base64.getEncoder().encodeToString(compact));
    } catch (IOException e) {
      option.refuse(FileErrors.text(profile.toString(), e));
    }
  }
}
