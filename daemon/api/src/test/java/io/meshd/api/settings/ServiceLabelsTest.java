package io.meshd.api.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Extension;
import io.meshd.api.Json;
import io.meshd.api.Services;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** How the keys and values of labels may be written, and what is said about wrong ones. */
class ServiceLabelsTest {
  private static ServiceLabels labels(String... keysAndValues) throws IOException {
    ObjectNode spec =
        (ObjectNode)
            Json.MAPPER.readTree(
                """
                {"EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":443},
                {"TargetPort":80,"PublishedPort":443,"Protocol":"udp"},{"TargetPort":9000}]}}
                """);
    for (int i = 0; i < keysAndValues.length; i += 2) {
      spec.withObject("/Labels").put(keysAndValues[i], keysAndValues[i + 1]);
    }
    return ServiceLabels.of(spec);
  }

  private static void assertMeans(String json, String word, String... spellings)
      throws IOException {
    for (String text : spellings) {
      ServiceLabels labels = labels("io.meshd." + word, text);
      assertEquals(List.of(), List.copyOf(labels.errors().values()));
      assertEquals(
          json.replace('\'', '"'), labels.assignments().getFirst().value().toString(), text);
    }
  }

  private static String error(String... keysAndValues) throws IOException {
    return String.join("\n", labels(keysAndValues).errors().values());
  }

  @Test
  void everyExtensionThatUsersSetHasLabel() {
    Set<String> fields = new TreeSet<>();
    addExtensions(Services.PortConfig.class, "", false, fields);
    addExtensions(Services.EndpointSpec.class, "/EndpointSpec", false, fields);
    addExtensions(Services.ContainerSpec.class, "/TaskTemplate/ContainerSpec", false, fields);
    ObjectNode all = Json.MAPPER.createObjectNode();
    for (ServiceSetting setting : ServiceSetting.values()) {
      setting.set(all, all.booleanNode(true));
    }
    assertEquals(List.of(), fields.stream().filter(path -> !all.at(path).asBoolean()).toList());
    assertEquals(ServiceSetting.values().length, fields.size());
  }

  private static void addExtensions(Class<?> type, String path, boolean all, Set<String> fields) {
    for (RecordComponent field : type.getRecordComponents()) {
      String name = path + "/" + field.getAccessor().getAnnotation(JsonProperty.class).value();
      if (all || field.isAnnotationPresent(Extension.class)) {
        if (field.getType().isRecord()) {
          addExtensions(field.getType(), name, true, fields);
        } else {
          fields.add(name);
        }
      }
    }
  }

  @Test
  void drainTimeoutMustBeDuration() throws IOException {
    assertEquals("", error(DrainTimeout.KEY, "5m"));
    assertEquals(
        "invalid value \"30\" of label io.meshd.drain-timeout: use a duration with a unit, such as 30s",
        error(DrainTimeout.KEY, "30"));
    assertEquals(
        "unknown label io.meshd.drain: the nearest valid key is io.meshd.drain-timeout",
        error("io.meshd.drain", "5m"));
  }

  @Test
  void spellingMakesNoDifference() throws IOException {
    assertMeans("true", "privileged", "true", " TRUE\r\n", "Yes", "on", "1", "\"true\"", "'y'");
    assertMeans("'discovery'", "socket", "discovery", " Discovery");
    assertMeans("'zone'", "endpoint-prefer-same", "zone", " zone\r\n", "\"zone\"");
    assertMeans("false", "endpoint-eject", "False", "no", "OFF", "0");
    assertMeans(
        "67108864",
        "shm-size",
        "64m",
        "64 MB",
        "64MiB",
        "67108864",
        "6.7108864e+07",
        "0x4000000",
        "67_108_864",
        "+67108864.0");
    assertMeans("90000000000", "endpoint-slow-start", "90s", "1M 30S", "1.5m");
    assertMeans("0", "endpoint-slow-start", "0", "0.0", "0s");
    assertMeans("'preserve'", "port.443.client-address", "Preserve ", "\u00a0preserve");
    assertMeans(
        "{'n1':16,'n2':0}",
        "endpoint-weight",
        "n1=16,n2=0",
        "n1 = 0x10  n2 = 0",
        "{n1: 16.0, n2: 0}");
    assertMeans(
        "['10.0.0.0/8','::1','2001:db8::/32']",
        "port.443.allow",
        "10.0.0.0/8,::1,2001:DB8::/32",
        "10.0.0.0 / 8 ::1\n2001:db8::/32,\n",
        "[\"10.0.0.0/8\", \"::1\", \"2001:db8::/32\"]");
    assertMeans(
        "['app:1-9/udp','mon_*']", "allow-from", "app:1-9/udp, mon_*", "app : 1 - 9 / udp\tmon_*");
    assertMeans("[]", "allow-from", "none", " NONE");
    assertMeans("['[fd00::1]:443','::/0']", "allow-to", "[fd00::1]:443, ::/0");
    assertMeans("['/dev/A:/dev/b:r','/dev/c']", "devices", "/dev/c /dev/A : /dev/b : r");
    assertEquals(
        ServiceSetting.ALLOW,
        labels(" IO.Meshd.Port.443/UDP.Allow ", "::1").assignments().getFirst().setting());
  }

  @Test
  void invalidValueIsRefusedWithWhatIsAllowed() throws IOException {
    assertEquals(
        "invalid value \"maybe\" of label io.meshd.privileged: use true or false",
        error("io.meshd.privileged", "maybe"));
    String[][] cases = {
      {"allow-from", " ", "the value is empty"},
      {"allow-from", ",", "the list is empty"},
      {"allow-from", "none, app", "none means nobody, and must be the only entry"},
      {"policy-mode", "log", "use one of enforce, audit"},
      {"endpoint-slow-start", "30", "use a duration with a unit, such as 30s"},
      {"endpoint-slow-start", "-1s", "use a duration with a unit, such as 30s"},
      {"endpoint-weight", "n1=1.5", "use NODE=N, with N from 0 to 1000"},
      {"shm-size", "99999999p", "use a size such as 64m or 1g"},
      {"shm-size", "1e999999999", "use a size such as 64m or 1g"},
    };
    for (String[] one : cases) {
      assertEquals(one[2], error("io.meshd." + one[0], one[1]).split(": ", 2)[1]);
    }
  }

  @Test
  void unknownKeyIsRefusedWithNearestValidOne() throws IOException {
    String[][] cases = {
      {"alow-from", "allow-from"},
      {"allow_from", "allow-from"},
      {"affinity", "endpoint-affinity"},
      {"client-address", "port.PORT.client-address"},
      {"port.443.allow-from", "port.443.allow"},
      {"ports.53/udp.allow", "port.53/udp.allow"},
      {"port.443.host-ip", "port.443.ip"},
      {"port.https.floating-ip", "port.PORT.floating-ip"},
    };
    for (String[] one : cases) {
      assertEquals(
          "unknown label io.meshd.%s: the nearest valid key is io.meshd.%s"
              .formatted(one[0], one[1]),
          error("io.meshd." + one[0], "x"));
    }
    assertEquals("", error("io.meshdx.allow", "x", "traefik.enable", "true"));
  }

  @Test
  void portLabelNamesPublishedPorts() throws IOException {
    assertEquals(2, labels("io.meshd.port.443.allow", "::1").assignments().size());
    assertEquals(1, labels("io.meshd.port.443/tcp.allow", "::1").assignments().size());
    assertEquals(1, labels("io.meshd.port.9000.allow", "::1").assignments().size());
    assertEquals(3, labels("io.meshd.port.1-9000.allow", "::1").assignments().size());
    assertEquals(
        "label io.meshd.port.80.allow names port 80, but the service publishes only 443/tcp,"
            + " 443/udp, 9000/tcp: change or remove the label",
        error("io.meshd.port.80.allow", "::1"));
    assertEquals(
        "labels io.meshd.port.443.allow and io.meshd.port.443/udp.allow give one setting different"
            + " values: remove one",
        error("io.meshd.port.443.allow", "::1", "io.meshd.port.443/udp.allow", "::2"));
  }
}
