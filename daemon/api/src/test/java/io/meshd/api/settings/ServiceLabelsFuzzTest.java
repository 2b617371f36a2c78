package io.meshd.api.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Labels of a service, one {@code KEY=VALUE} in each line, and the values of all settings. */
class ServiceLabelsFuzzTest {
  static Stream<String> seeds() {
    return Stream.of(
        "io.meshd.port.443.allow=[10.0.0.0/8, 192.0.2.1]\nio.meshd.port.1-999/tcp.client-address=snat",
        "io.meshd.allow-from=web:80-90/tcp, container/a",
        "io.meshd.endpoint-weight={n1: 0x10, n2=1.6e+01}",
        "io.meshd.endpoint-slow-start='1h2m3.5s'",
        "io.meshd.shm-size=1.5GiB\nio.meshd.privileged=yes",
        "io.meshd.floating-constraints=[node.role == manager]",
        "IO.MESHD.endpoint_afinity=client-ip");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void appliesOrReportsErrors(String text) {
    Map<String, String> labels = new TreeMap<>();
    text.lines()
        .map(line -> line.split("=", 2))
        .forEach(pair -> labels.put(pair[0], pair[pair.length - 1]));
    ObjectNode spec = Json.MAPPER.createObjectNode();
    labels.forEach(spec.putObject("Labels")::put);
    spec.putObject("EndpointSpec").putArray("Ports").addObject().put("PublishedPort", 443);

    var _ = FloatingConstraints.of(labels);
    var _ = DrainTimeout.labelled(labels);
    var _ = LabelKeys.wrongPrefixes(labels);
    ServiceLabels parsed = ServiceLabels.of(spec);
    for (ServiceLabels.Assignment label : parsed.assignments()) {
      label.setting().set(label.owner(), label.value());
    }
    assertTrue(parsed.assignments().stream().allMatch(ServiceLabels.Assignment::inEffect));
    parsed.reset();
    assertTrue(parsed.assignments().stream().allMatch(label -> label.field().isMissingNode()));

    for (ServiceSetting setting : ServiceSetting.values()) {
      try {
        var _ = setting.parse(text.substring(text.indexOf('=') + 1));
      } catch (IllegalArgumentException refused) {
        assertEquals(IllegalArgumentException.class, refused.getClass());
      }
    }
  }
}
