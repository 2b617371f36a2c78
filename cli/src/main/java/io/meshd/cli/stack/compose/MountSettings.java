package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.ByteSize;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.api.settings.LabelKeys;
import java.util.List;

/** Translates a service's {@code volumes} and {@code tmpfs}. */
record MountSettings(
    PlannedService service, Setting volumes, ComposeProject project, ExistingStack stack) {
  /** Ends the name of the volume that stands for an anonymous one, which each replica has. */
  static final String PER_REPLICA = "{{.Task.Slot}}";

  void translate() {
    for (Setting entry : service.file.get("volumes").items()) {
      String type = entry.get("type").text();
      ObjectNode mount = add(service, type, entry.get("target").text());
      entry.get("read_only").copyTo(mount, "ReadOnly");
      entry.ignore("consistency");
      Setting relabel = entry.get("bind").get("selinux");
      if (relabel.isSet()
          && stack.info().path("SecurityOptions").toString().contains("name=selinux")) {
        relabel.refuse("a service cannot relabel files: use chcon, and remove the option");
      }
      switch (type) {
        case "bind" -> bind(entry, mount);
        case "volume" -> volume(entry, mount);
        case "tmpfs" -> {
          entry.get("tmpfs").get("size").copyNumberTo(mount, "TmpfsOptions/SizeBytes");
          entry.get("tmpfs").get("mode").copyTo(mount, "TmpfsOptions/Mode");
        }
        case "image" -> {
          entry.get("source").copyTo(mount, "Source");
          entry.get("image").get("subpath").copyTo(mount, "ImageOptions/Subpath");
        }
        default -> entry.refuse("the type must be bind, volume, tmpfs or image");
      }
    }
    service.file.get("tmpfs").items().forEach(this::tmpfs);
  }

  static ObjectNode add(PlannedService service, String type, String target) {
    if (!target.startsWith("/")) {
      service
          .file
          .get("volumes")
          .refuse("the target %s must be an absolute path".formatted(target));
    }
    return service
        .container
        .withArray("/Mounts")
        .addObject()
        .put("Type", type)
        .put("Target", Setting.literal(target));
  }

  private void bind(Setting entry, ObjectNode mount) {
    String source = entry.get("source").text();
    mount.put("Source", Setting.literal(source));
    boolean socket = source.endsWith("/docker.sock");
    // Every node serves the discovery socket, with the whole cluster.
    boolean discovery =
        socket
            && service
                .labels()
                .propertyStream()
                .anyMatch(label -> LabelKeys.is(label.getKey(), DiscoverySocket.KEY));
    if (!discovery) {
      service.localNeeds.add(source);
    }
    Setting options = entry.get("bind");
    options.get("propagation").copyTo(mount, "BindOptions/Propagation");
    switch (options.get("recursive").text()) {
      case "disabled" -> mount.withObject("/BindOptions").put("NonRecursive", true);
      case "writable" -> mount.withObject("/BindOptions").put("ReadOnlyNonRecursive", true);
      case "readonly" -> mount.withObject("/BindOptions").put("ReadOnlyForceRecursive", true);
      default -> options.get("recursive").allowOnly("enabled", "disabled", "writable", "readonly");
    }
    Setting create = options.get("create_host_path");
    if (socket && !discovery) {
      entry.warn("the Docker socket shows only the containers of the task's own node");
    } else if (!socket && options.exists() && create.flag(project.createsHostPathsByDefault())) {
      mount.withObject("/BindOptions").put("CreateMountpoint", true);
    }
  }

  private void volume(Setting entry, ObjectNode mount) {
    ObjectNode options = mount.putObject("VolumeOptions");
    Setting declared = volumes.get(entry.get("source").text());
    String target = entry.get("target").text();
    String name = declared.exists() ? declared.get("name").text() : anonymousName(service, target);
    mount.put("Source", name);
    entry.get("volume").get("nocopy").copyTo(options, "NoCopy");
    entry.get("volume").get("subpath").copyTo(options, "Subpath");
    copyLiterally(entry.get("volume").get("labels"), options, "/Labels");
    copyLiterally(declared.get("labels"), options, "/Labels");
    copyLiterally(declared.get("driver_opts"), options, "/DriverConfig/Options");
    String driver = declared.get("driver").isSet() ? declared.get("driver").text() : "local";
    if (!driver.equals("local") || options.has("DriverConfig")) {
      options.withObject("/DriverConfig").put("Name", driver);
    }
    if (!declared.get("external").flag(false)) {
      stack.label(options);
    }
    if (needsProjectNode(mount) && !service.hasDisposableData()) {
      String need = "volume " + (declared.exists() ? name : "at " + target);
      service.localNeeds.add(need);
      if (declared.exists()) {
        service.localVolumes.add(name);
      } else {
        service.anonymousNeeds.add(need);
      }
    }
  }

  private boolean needsProjectNode(ObjectNode volume) {
    SourceKind kind = PlannedService.kind(volume);
    // If it already runs untied, its node has told the scheduler whether the plugin is local.
    if (kind == SourceKind.PLUGIN && !ProjectNode.wasTied(service.deployed)) {
      return PlannedService.sources(service.deployed.path("Spec"), "volume")
          .noneMatch(volume.path("Source").asText()::equals);
    }
    // A volume in memory has no lasting data, but the project's services may share it.
    return kind != SourceKind.SHARED;
  }

  static String anonymousName(PlannedService service, String target) {
    return ComposeLabels.volumeName(service.name, target, PER_REPLICA);
  }

  private static void copyLiterally(Setting map, ObjectNode target, String field) {
    map.entries()
        .forEach((key, value) -> target.withObject(field).put(key, Setting.literal(value.text())));
  }

  /** Reads {@code TARGET[:OPTION,...]}. */
  private void tmpfs(Setting entry) {
    List<String> parts = List.of(entry.text().split("[:,]", -1));
    ObjectNode mount = add(service, "tmpfs", parts.getFirst());
    ObjectNode options = mount.putObject("TmpfsOptions");
    for (String option : parts.subList(1, parts.size())) {
      String value = option.substring(option.indexOf('=') + 1);
      if (option.matches("size=\\d{1,12}[kKmM]?|size=\\d{1,6}[gG]")) {
        options.put("SizeBytes", ByteSize.parse(value));
      } else if (option.matches("mode=[0-7]{1,5}")) {
        options.put("Mode", Long.parseLong(value, 8));
      } else if (option.equals("ro")) {
        mount.put("ReadOnly", true);
      } else if (option.equals("exec")) {
        options.putArray("Options").addArray().add(option);
      } else if (!option.matches("|rw|noexec|nosuid|nodev")) {
        entry.refuse(
            "the option %s is not supported, only size, mode, ro, rw, exec, noexec, nosuid and nodev"
                .formatted(option));
      }
    }
  }
}
