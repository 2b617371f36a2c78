package io.meshd.cli.service;

import static io.meshd.cli.service.FlagChecks.set;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.cli.grammar.Failure;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The flags that Docker lacks for policies, routes, fixed addresses and access to the host. Their
 * values are written as those of the labels. A field is null if its flag was not given.
 */
final class AccessFlags {
  @Option(
      names = "--policy-mode",
      paramLabel = "string",
      description = "Drop or only report connections that are not allowed (\"enforce\", \"audit\")")
  @Nullable String policyMode;

  @Option(
      names = "--privileged",
      arity = "0..1",
      description = "Give extended privileges to the containers, on nodes that allow it")
  @Nullable Boolean privileged;

  @Option(names = "--shm-size", paramLabel = "bytes", description = "Size of /dev/shm")
  @Nullable String shmSize;

  @Option(
      names = "--publish-network",
      paramLabel = "string",
      description = "Network over which ingress ports reach the tasks (\"\" for the default)")
  @Nullable String publishNetwork;

  void applyTo(SpecTree spec) {
    set(policyMode, v -> put(spec, ServiceSetting.POLICY_MODE, "policy-mode", v));
    set(privileged, v -> put(spec, ServiceSetting.PRIVILEGED, "privileged", v.toString()));
    set(shmSize, v -> put(spec, ServiceSetting.SHM_SIZE, "shm-size", v));
    if ("".equals(publishNetwork)) {
      ServiceSetting.PUBLISH_NETWORK.remove(spec.root());
    } else {
      set(publishNetwork, v -> put(spec, ServiceSetting.PUBLISH_NETWORK, "publish-network", v));
    }
  }

  /** The lists of {@code service create}. */
  static final class Lists {
    @Option(
        names = "--allow-from",
        paramLabel = "list",
        description = "Accept connections only from these services (SERVICE[:PORT], or \"none\")")
    List<String> allowFrom = new ArrayList<>();

    @Option(
        names = "--route",
        paramLabel = "list",
        description = "Subnets that the tasks route for")
    List<String> routes = new ArrayList<>();

    @Option(names = "--vip", paramLabel = "list", description = "Fixed virtual IP on a network")
    List<String> vips = new ArrayList<>();

    @Option(
        names = "--slot-address",
        paramLabel = "list",
        description = "Fixed addresses of the tasks, in the order of their slots")
    List<String> slots = new ArrayList<>();

    @Option(
        names = "--device",
        paramLabel = "list",
        description = "Add a host device to the containers, on nodes that allow it")
    List<String> devices = new ArrayList<>();

    void applyTo(SpecTree spec) {
      edit(spec, ServiceSetting.ALLOW_FROM, "allow-from", List.of(), allowFrom);
      edit(spec, ServiceSetting.ROUTES, "route", List.of(), routes);
      edit(spec, ServiceSetting.VIRTUAL_IPS, "vip", List.of(), vips);
      edit(spec, ServiceSetting.SLOT_ADDRESSES, "slot-address", List.of(), slots);
      edit(spec, ServiceSetting.DEVICES, "device", List.of(), devices);
    }
  }

  /** The changes of lists by {@code service update}. */
  static final class ListEdits {
    @Option(
        names = "--allow-from-add",
        paramLabel = "list",
        description = "Accept connections from a service (SERVICE[:PORT], or \"none\")")
    List<String> allowFromAdd = new ArrayList<>();

    @Option(
        names = "--allow-from-rm",
        paramLabel = "list",
        description =
            "Remove an allowed service; the last leaves \"none\", whose removal ends the policy")
    List<String> allowFromRemove = new ArrayList<>();

    @Option(names = "--route-add", paramLabel = "list", description = "Add a routed subnet")
    List<String> routeAdd = new ArrayList<>();

    @Option(names = "--route-rm", paramLabel = "list", description = "Remove a routed subnet")
    List<String> routeRemove = new ArrayList<>();

    @Option(names = "--vip-add", paramLabel = "list", description = "Add a fixed virtual IP")
    List<String> vipAdd = new ArrayList<>();

    @Option(names = "--vip-rm", paramLabel = "list", description = "Remove a fixed virtual IP")
    List<String> vipRemove = new ArrayList<>();

    @Option(
        names = "--slot-address-add",
        paramLabel = "list",
        description = "Add a fixed address for the next slot")
    List<String> slotAdd = new ArrayList<>();

    @Option(
        names = "--slot-address-rm",
        paramLabel = "list",
        description = "Remove a slot's fixed address; the later addresses move up")
    List<String> slotRemove = new ArrayList<>();

    @Option(names = "--device-add", paramLabel = "list", description = "Add a host device")
    List<String> deviceAdd = new ArrayList<>();

    @Option(names = "--device-rm", paramLabel = "list", description = "Remove a host device")
    List<String> deviceRemove = new ArrayList<>();

    boolean given() {
      return ContainerListEditFlags.any(allowFromAdd, allowFromRemove, routeAdd, routeRemove)
          || ContainerListEditFlags.any(vipAdd, vipRemove, slotAdd, slotRemove)
          || ContainerListEditFlags.any(deviceAdd, deviceRemove);
    }

    void applyTo(SpecTree spec) {
      edit(spec, ServiceSetting.ALLOW_FROM, "allow-from", allowFromRemove, allowFromAdd);
      edit(spec, ServiceSetting.ROUTES, "route", routeRemove, routeAdd);
      edit(spec, ServiceSetting.VIRTUAL_IPS, "vip", vipRemove, vipAdd);
      edit(spec, ServiceSetting.SLOT_ADDRESSES, "slot-address", slotRemove, slotAdd);
      edit(spec, ServiceSetting.DEVICES, "device", deviceRemove, deviceAdd);
    }
  }

  /** Removes, then adds. A policy without its last entry admits nobody, not everybody. */
  private static void edit(
      SpecTree spec, ServiceSetting setting, String flag, List<String> remove, List<String> add) {
    if (remove.isEmpty() && add.isEmpty()) {
      return;
    }
    JsonNode stored = setting.get(spec.root());
    List<String> items = new ArrayList<>(stored.valueStream().map(JsonNode::asText).toList());
    List<String> removed = items(setting, flag + "-rm", remove);
    boolean policy = setting == ServiceSetting.ALLOW_FROM;
    boolean closed = policy && stored.isArray() && !removed.contains(ServiceSetting.NOBODY);
    for (String item : removed) {
      boolean found =
          items.removeIf(
              one ->
                  one.equalsIgnoreCase(item)
                      || (setting == ServiceSetting.DEVICES && one.startsWith(item + ":")));
      FlagChecks.require(
          found || item.equals(ServiceSetting.NOBODY),
          "invalid value \"%s\" for --%s-rm: the service has only %s".formatted(item, flag, items));
    }
    for (String item : items(setting, flag, add)) {
      if (!items.contains(item)) {
        items.add(item);
      }
    }
    if (items.isEmpty() && !closed) {
      setting.remove(spec.root());
    } else {
      put(spec, setting, flag, items.isEmpty() ? ServiceSetting.NOBODY : String.join(",", items));
    }
  }

  private static List<String> items(ServiceSetting setting, String flag, List<String> values) {
    List<String> items = new ArrayList<>();
    for (String value : values) {
      JsonNode list = parse(setting, flag, value);
      list.forEach(item -> items.add(item.asText()));
      if (list.isEmpty()) {
        items.add(ServiceSetting.NOBODY);
      }
    }
    return items;
  }

  private static void put(SpecTree spec, ServiceSetting setting, String flag, String value) {
    setting.set(spec.root(), parse(setting, flag, value));
  }

  private static JsonNode parse(ServiceSetting setting, String flag, String value) {
    try {
      return setting.parse(value);
    } catch (IllegalArgumentException e) {
      throw new Failure("invalid value \"%s\" for --%s: %s".formatted(value, flag, e.getMessage()));
    }
  }
}
