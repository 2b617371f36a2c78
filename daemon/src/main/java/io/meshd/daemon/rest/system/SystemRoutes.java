package io.meshd.daemon.rest.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.ApiVersion;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.container.LocalContainers;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.EngineVersion;
import io.meshd.daemon.tasks.engine.NoEngineException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** {@code /_ping}, {@code /version} and {@code /info}. */
public final class SystemRoutes {

  private final SwarmControl control;
  private final HostFacts host;
  private final Engine engine;
  private final NodeInfo info;

  public SystemRoutes(
      SwarmControl control, HostFacts host, Engine engine, LocalContainers containers) {
    this.control = control;
    this.host = host;
    this.engine = engine;
    this.info = new NodeInfo(control, host, containers);
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.PING, this::ping);
    routes.add(Access.LOCAL, "HEAD", Paths.PING, this::ping);
    routes.add(Access.LOCAL, "GET", Paths.VERSION, this::version);
    routes.add(Access.LOCAL, "GET", Paths.INFO, this::info);
  }

  private void ping(Exchange exchange) {
    SwarmControl.LocalStatus status = control.localStatus();
    String role = status.manager() ? "/manager" : "/worker";
    boolean active = status.localNodeState().equals("active");
    exchange.setHeader("Swarm", active ? "active" + role : status.localNodeState());
    exchange.setHeader("Cache-Control", "no-cache, no-store, must-revalidate");
    exchange.setHeader("Pragma", "no-cache");
    try (EngineAnswer answer = engine.call("GET", null, Paths.PING, null)) {
      copy(answer, "builder-version", exchange, "Builder-Version");
      copy(answer, "docker-experimental", exchange, "Docker-Experimental");
      exchange.setHeader("Api-Version", commonVersion(engine.version()));
    } catch (IOException | ApiException _) {
      // Without a working Engine meshd's own version counts; its errors are not those of this call.
    }
    byte[] body =
        exchange.method().equals("HEAD") ? new byte[0] : "OK".getBytes(StandardCharsets.UTF_8);
    exchange.respondRaw(200, "text/plain; charset=utf-8", body);
  }

  private static void copy(EngineAnswer answer, String name, Exchange exchange, String as) {
    String value = answer.header(name);
    if (value != null) {
      exchange.setHeader(as, value);
    }
  }

  /** The lower of both API versions, as an older Engine would silently ignore newer fields. */
  private static String commonVersion(EngineVersion engine) {
    return ApiVersion.lower(Paths.API_VERSION, engine.newest());
  }

  private void version(Exchange exchange) {
    String release = DockerVersion.WITHOUT_ENGINE;
    String common = Paths.API_VERSION;
    JsonNode enginesComponents = MissingNode.getInstance();
    try (EngineAnswer answer = engine.call("GET", exchange.apiVersion(), Paths.VERSION, null)) {
      JsonNode engines = answer.json();
      common = commonVersion(engine.version());
      release = DockerVersion.of(engines, "Version");
      enginesComponents = engines.path("Components");
    } catch (IOException | ApiException _) {
      // The Engine is absent or broken. The call must succeed anyway, as commands for the swarm
      // begin with it.
    }
    Map<String, String> details = new LinkedHashMap<>();
    details.put("ApiVersion", common);
    details.put("MinAPIVersion", Paths.MIN_API_VERSION);
    details.put("Os", "linux");
    details.put("Arch", host.goArchitecture());
    details.put("KernelVersion", host.kernelVersion());
    details.put("Experimental", "false");
    ObjectNode version = Json.MAPPER.createObjectNode();
    version.putObject("Platform").put("Name", "meshd");
    version
        .putArray("Components")
        .addObject()
        .put("Name", "meshd")
        .put("Version", host.engineVersion())
        .set("Details", Json.MAPPER.valueToTree(details));
    enginesComponents.forEach(version.withArray("Components")::add);
    version.put("Version", release);
    details.forEach((name, value) -> version.put(name, value));
    version.put("Experimental", false);
    exchange.respond(200, version);
  }

  private void info(Exchange exchange) {
    JsonNode engines = Json.MAPPER.createObjectNode();
    List<String> warnings = List.of();
    try (EngineAnswer answer = engine.call(exchange)) {
      engines = answer.json();
    } catch (NoEngineException _) {
      // without an Engine, the response has only meshd's part
    } catch (IOException | ApiException e) {
      warnings = List.of("WARNING: " + e.getMessage());
    }
    exchange.respond(200, info.mergedWith(engines, warnings));
  }
}
