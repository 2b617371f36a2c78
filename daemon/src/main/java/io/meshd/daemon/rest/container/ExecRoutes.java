package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.logs.LogFrames;
import io.meshd.daemon.rest.network.NetworkView;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.process.LocalTasks.LocalTask;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code exec} in a process task of this node; for containers the Engine serves it. */
final class ExecRoutes {
  /** Most execs whose exit code is kept. */
  private static final int MAX_KEPT = 1024;

  private final LocalContainers containers;
  private final Engine engine;
  private final EngineExecs engineExecs;
  private final Ids ids;
  private final Map<String, ExecSession> sessions = new LinkedHashMap<>();

  ExecRoutes(LocalContainers containers, Engine engine, Ids ids) {
    this.containers = containers;
    this.engine = engine;
    this.engineExecs = new EngineExecs(engine);
    this.ids = ids;
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL, "POST", Paths.CONTAINERS + "/{id}/exec", this::create);
    routes.add(Access.LOCAL, "POST", Paths.EXEC + "/{id}/start", this::start);
    routes.add(Access.LOCAL, "GET", Paths.EXEC + "/{id}/json", this::inspect);
    routes.add(Access.LOCAL, "POST", Paths.EXEC + "/{id}/resize", this::resize);
  }

  private void create(Exchange exchange) throws IOException, InterruptedException {
    String reference = exchange.param("id");
    if (containers.meansService(reference)) {
      // The Engine would take "db" for the prefix of an ID. After a 404, meshctl asks the cluster.
      throw new ApiException(
          404,
          "No such container: %s, which is a service: use meshctl exec on a manager"
              .formatted(reference));
    }
    LocalTask task = containers.findProcess(reference);
    if (task == null) {
      refusePrivilegedIfRestricted(exchange);
      engine.pass(exchange, containers.enginesPath(exchange.path()), exchange.body());
      return;
    }
    Mesh.ExecCreateRequest request =
        RequestFields.readAndLog(exchange, Mesh.ExecCreateRequest.class);
    if (request.cmd().isEmpty()) {
      throw new ApiException(400, "No exec command specified");
    }
    if (request.user() != null && !request.user().isEmpty()) {
      throw new ApiException(400, "exec as another user is not supported for process tasks");
    }
    if (!task.state().equals("running")) {
      throw new ApiException(409, "container %s is not running".formatted(task.id()));
    }
    String id = NetworkView.hexId("exec", ids.next());
    keep(id, new ExecSession(id, task.id(), request));
    exchange.respond(201, new Mesh.IdResponse(id));
  }

  /** It would run the task's own programs with the capabilities that remove its egress rules. */
  private void refusePrivilegedIfRestricted(Exchange exchange) throws IOException {
    if (!isPrivileged(exchange.body())) {
      return;
    }
    JsonNode container =
        engine.find(containers.enginesPath(exchange.path()).replaceFirst("/exec$", "/json"));
    String id =
        container == null ? "" : container.at("/Config/Labels").path(LabelKeys.TASK).asText();
    TaskRecord task = containers.state().tasks().get(id);
    if (task != null && task.spec().hasRestrictedEgress()) {
      throw new ApiException(
          403,
          "a privileged command could remove the rules of %s from task %s: omit --privileged"
              .formatted(EgressPolicy.LABEL, task.name()));
    }
  }

  private static boolean isPrivileged(byte[] request) {
    try {
      return Json.MAPPER
          .readTree(request)
          .propertyStream()
          .anyMatch(
              field ->
                  field.getKey().equalsIgnoreCase("Privileged") && field.getValue().asBoolean());
    } catch (IOException _) {
      return false; // the Engine reports the error
    }
  }

  private void keep(String id, ExecSession session) {
    synchronized (sessions) {
      Iterator<ExecSession> oldest = sessions.values().iterator();
      while (sessions.size() >= MAX_KEPT && oldest.hasNext()) {
        ExecSession old = oldest.next();
        if (old.ended() || !old.started()) {
          oldest.remove();
        }
      }
      if (sessions.size() >= MAX_KEPT) {
        throw new ApiException(503, "too many exec sessions are running on this node");
      }
      sessions.put(id, session);
    }
  }

  /** The session, or null after passing the call to the Engine. */
  private @Nullable ExecSession find(Exchange exchange, Handler inEngine) throws Exception {
    String id = exchange.param("id");
    synchronized (sessions) {
      ExecSession session = sessions.get(id);
      if (session != null) {
        return session;
      }
    }
    try {
      inEngine.handle(exchange);
      return null;
    } catch (NoEngineException _) {
      throw new ApiException(404, "No such exec instance: " + id);
    }
  }

  private void start(Exchange exchange) throws Exception {
    ExecSession session = find(exchange, engineExecs::start);
    if (session == null) {
      return;
    }
    Mesh.ExecStartRequest request = RequestFields.readAndLog(exchange, Mesh.ExecStartRequest.class);
    session.size(request.consoleSize());
    if (!session.start(containers.runtime())) {
      throw new ApiException(
          409, "exec %s has already been started".formatted(exchange.param("id")));
    }
    if (Boolean.TRUE.equals(request.detach())) {
      exchange.respond(200, null);
      session.runDetached();
      return;
    }
    exchange.onDisconnect(session::onDisconnect);
    Exchange.Upgraded client;
    try {
      client =
          exchange.upgrade(session.tty() ? LogFrames.RAW_CONTENT_TYPE : LogFrames.CONTENT_TYPE);
    } catch (ApiException e) {
      session.runDetached(); // the client has gone, and the command would wait for a reader
      throw e;
    }
    session.runAttached(client);
  }

  private void inspect(Exchange exchange) throws Exception {
    ExecSession session = find(exchange, engineExecs::inspect);
    if (session != null) {
      exchange.respond(200, session.inspect());
    }
  }

  private void resize(Exchange exchange) throws Exception {
    ExecSession session = find(exchange, engine::pass);
    if (session != null) {
      session.resize(number(exchange, "w"), number(exchange, "h"));
      exchange.respond(200, null);
    }
  }

  private static int number(Exchange exchange, String name) {
    String text = exchange.query(name);
    try {
      return Integer.parseInt(text == null ? "" : text);
    } catch (NumberFormatException _) {
      throw new ApiException(
          400, "invalid %s '%s': expected a number".formatted(name, text == null ? "" : text));
    }
  }
}
