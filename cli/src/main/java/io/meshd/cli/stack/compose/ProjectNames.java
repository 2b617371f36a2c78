package io.meshd.cli.stack.compose;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the names by which a project's containers reach each other under Compose. */
record ProjectNames(String stack, Map<String, PlannedService> services) {
  /** Variables that tell a server its own address, such as KAFKA_LISTENERS. */
  private static final Pattern OWN_ADDRESS = Pattern.compile("(?i).*(LISTEN|BIND|QUORUM).*");

  /** A service's aliases on the network with this key. */
  Set<String> aliases(PlannedService service, String network) {
    Set<String> aliases = declared(service, network);
    members(network).forEach(client -> links(client, service).forEach(aliases::add));
    return aliases;
  }

  private Set<String> declared(PlannedService service, String network) {
    Set<String> names =
        new TreeSet<>(service.file.get("networks").get(network).get("aliases").texts());
    names.add(service.key);
    names.add(containerName(service));
    return names;
  }

  private String containerName(PlannedService service) {
    Setting name = service.file.get("container_name");
    return name.isSet() ? name.text() : stack + "-" + service.key + "-1";
  }

  private Stream<PlannedService> members(String network) {
    return services.values().stream().filter(one -> networks(one).contains(network));
  }

  private static Set<String> networks(PlannedService service) {
    return service.file.get("networks").entries().keySet();
  }

  /** The aliases that the client's links, {@code SERVICE[:ALIAS]}, give the target. */
  private static Stream<String> links(PlannedService client, PlannedService target) {
    return client.file.get("links").texts().stream()
        .filter(link -> link.split(":", -1)[0].equals(target.key))
        .map(link -> link.substring(link.indexOf(':') + 1));
  }

  /** Only its client sees a link in Compose, but the whole network sees an alias. */
  void checkLinks(PlannedService client) {
    Setting setting = client.file.get("links");
    for (PlannedService target : services.values()) {
      List<String> shared = networks(client).stream().filter(networks(target)::contains).toList();
      for (String alias : links(client, target).toList()) {
        if (shared.isEmpty()) {
          setting.refuse("the service shares no network with " + target.key);
        }
        for (String network : shared) {
          members(network)
              .filter(other -> !other.equals(target) && aliases(other, network).contains(alias))
              .forEach(
                  other ->
                      setting.refuse(
                          "%s would name both %s and %s: choose another alias"
                              .formatted(alias, target.key, other.key)));
        }
      }
    }
  }

  /**
   * No task can bind to a virtual IP, and it leads to no task before that is healthy. So a service
   * that needs to find itself by name gets that as its hostname. One with an {@link OwnAddress}
   * gets it too, because its data may be named after the hostname that it had under 0.8.
   */
  void setHostname(PlannedService service) {
    Setting file = service.file;
    List<String> words = new ArrayList<>(file.get("healthcheck").get("test").texts());
    words.addAll(file.get("entrypoint").texts());
    words.addAll(file.get("command").texts());
    file.get("environment")
        .entries()
        .forEach(
            (name, value) -> {
              if (OWN_ADDRESS.matcher(name).matches()) {
                words.add("//" + value.text());
              }
            });
    if (file.get("hostname").isSet()) {
      service.container.put("Hostname", Setting.literal(file.get("hostname").text()));
    } else if (!networks(service).isEmpty()) {
      Stream.of(service.key, containerName(service))
          .filter(name -> namesHost(String.join(" ", words), name))
          .findFirst()
          .ifPresent(name -> service.container.put("Hostname", name));
    }
  }

  private static boolean namesHost(String text, String name) {
    String host = "(//|@|-h ?|--host[ =]|--bind[ =]|-z )%1$s([/\\s'\"]|$)|(?<![\\w.-])%1$s:\\d";
    return Pattern.compile(host.replace("%1$s", Pattern.quote(name))).matcher(text).find();
  }
}
