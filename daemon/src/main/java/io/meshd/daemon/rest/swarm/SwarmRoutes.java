package io.meshd.daemon.rest.swarm;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FixedText;
import io.meshd.api.NodeRole;
import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.certs.AuthorityRotation;
import io.meshd.daemon.cluster.certs.ManagerLock;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.Heap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@code /swarm}: create, join, leave and update the cluster; its join tokens and unlock key. */
public final class SwarmRoutes {

  private final ClusterAccess cluster;
  private final Ids ids;

  public SwarmRoutes(ClusterAccess cluster, Ids ids) {
    this.cluster = cluster;
    this.ids = ids;
  }

  public void addTo(Routes routes) {
    cluster.add(routes, "GET", Paths.SWARM, this::inspect);
    cluster.add(routes, "POST", Paths.SWARM + "/update", this::update);
    cluster.add(routes, "GET", Paths.SWARM + "/unlockkey", this::unlockKey);
    routes.add(Access.LOCAL, "POST", Paths.SWARM + "/unlock", this::unlock);
    routes.add(Access.LOCAL, "POST", Paths.SWARM + "/init", this::init);
    routes.add(Access.LOCAL, "POST", Paths.SWARM + "/join", this::join);
    routes.add(Access.LOCAL, "POST", Paths.SWARM + "/leave", this::leave);
    routes.add(Access.LOCAL, "GET", Paths.BACKUP, this::backup);
    routes.add(Access.LOCAL, "POST", Paths.RESTORE, this::restore);
  }

  private void inspect(Exchange exchange, Proposer proposer) {
    exchange.respond(200, SwarmSpec.inspected(record(proposer), proposer.state()));
  }

  static ClusterRecord record(Proposer proposer) {
    ClusterRecord record = proposer.state().cluster();
    if (record == null) {
      throw new ApiException(503, ClusterAccess.NO_SWARM);
    }
    return record;
  }

  private void unlockKey(Exchange exchange, Proposer proposer) {
    String key = record(proposer).unlockKey();
    exchange.respond(200, new Swarm.UnlockKey(key == null ? "" : key));
  }

  private void unlock(Exchange exchange) {
    String key = RequestFields.readAndLog(exchange, Swarm.UnlockKey.class).key();
    var _ =
        audited(
            exchange,
            "unlock",
            () -> {
              control().unlock(key);
              return new Result<>("", control().localStatus().clusterId());
            });
    exchange.respond(200, null);
  }

  private void init(Exchange exchange) {
    Swarm.InitRequest request = RequestFields.readAndLog(exchange, Swarm.InitRequest.class);
    NewSwarmSpec spec = new NewSwarmSpec(request);
    String nodeId =
        audited(
            exchange,
            "init",
            () -> {
              String created = control().init(spec.withAutolock(request));
              Proposer proposer = control().proposer();
              if (proposer != null) {
                spec.apply(proposer, cluster.now());
              }
              return new Result<>(created, control().localStatus().clusterId());
            });
    exchange.respond(200, nodeId);
  }

  /** Leaves an audit line, as the backup contains every secret of the cluster. */
  private void backup(Exchange exchange) {
    byte[] file =
        audited(
            exchange,
            "backup",
            () -> new Result<>(backupFor(exchange), control().localStatus().clusterId()));
    exchange.respondRaw(200, "application/octet-stream", file);
  }

  private byte[] backupFor(Exchange exchange) {
    refuseRestricted(exchange);
    boolean unlocked = !exchange.flag("locked");
    boolean root = exchange.peer().isRoot();
    ClusterRecord record = control().state().cluster();
    if (unlocked && !root && record != null && record.unlockKey() != null) {
      throw new ApiException(
          403,
          "permission denied: with autolock enabled, only root may take a backup that can be"
              + " restored without the unlock key: run this as root, or omit --passphrase-file"
              + " (locked=true in the API)");
    }
    try {
      // Locking has no effect without autolock, and covers autolock that was just turned on.
      return control().backup(!unlocked || !root);
    } catch (Heap.TooSmallException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    }
  }

  /** Docker's socket gives out neither secrets nor the CA's key, and proxies rely on that. */
  private static void refuseRestricted(Exchange exchange) {
    if (exchange.peer().isRestricted()) {
      throw new ApiException(
          403,
          "permission denied: backups are not served on the socket that tasks mount, or over TCP:"
              + " run meshctl on the node");
    }
  }

  private void restore(Exchange exchange) {
    byte[] file = exchange.body();
    String nodeId =
        audited(
            exchange,
            "restore",
            () -> {
              refuseRestricted(exchange);
              String created =
                  control()
                      .restore(
                          file,
                          exchange.query("advertiseAddr"),
                          exchange.header(Paths.UNLOCK_KEY),
                          exchange.flag("withoutData"));
              return new Result<>(created, control().localStatus().clusterId());
            });
    exchange.respond(200, nodeId);
  }

  /** The result of a call that enters or leaves a cluster, with the ID of the changed cluster. */
  private record Result<T>(T answer, String clusterId) {}

  /** Writes the audit line of a call that changes the cluster without proposing a command. */
  private <T> T audited(Exchange exchange, String verb, Supplier<Result<T>> change) {
    Requester requester = cluster.requester(exchange);
    long version = control().state().version();
    try {
      Result<T> result = change.get();
      long now = control().state().version();
      AuditLog.accepted(
          requester, new Change(verb, "swarm", "", result.clusterId()), Math.max(version, now));
      return result.answer();
    } catch (ApiException e) {
      AuditLog.refused(requester, new Change(verb, "swarm", "", ""), version, e.logged());
      throw e;
    }
  }

  private void join(Exchange exchange) {
    RequestFields fields = new RequestFields();
    Swarm.JoinRequest request = fields.read(exchange, Swarm.JoinRequest.class);
    if (request.remoteAddrs().isEmpty()) {
      throw new ApiException(400, "at least 1 RemoteAddr is required to join");
    }
    List<String> warnings = new ArrayList<>(fields.warnings());
    warnings.addAll(control().join(request));
    exchange.respond(200, warnings.isEmpty() ? null : new Swarm.JoinResponse(warnings));
  }

  private void leave(Exchange exchange) {
    if (!cluster.active() && control().localStatus().localNodeState().equals("inactive")) {
      throw new ApiException(503, "This node is not part of a swarm");
    }
    SwarmControl.LocalStatus member = control().localStatus();
    if (member.manager()) {
      audited(
          exchange,
          "leave",
          () -> {
            control().leave(exchange.flag("force"));
            return new Result<>("", member.clusterId());
          });
    } else {
      control().leave(exchange.flag("force"));
    }
    exchange.respond(200, null);
  }

  private SwarmControl control() {
    return cluster.control();
  }

  private void update(Exchange exchange, Proposer proposer) {
    long version = ClusterAccess.version(exchange, "swarm");
    ClusterRecord record = record(proposer);
    if (version != record.version()) {
      throw ClusterAccess.refused(Outcome.Reason.OUT_OF_SEQUENCE, FixedText.OUT_OF_SEQUENCE.text());
    }
    boolean worker = exchange.flag("rotateWorkerToken");
    boolean manager = exchange.flag("rotateManagerToken");
    JsonNode requested = SwarmSpec.read(exchange);
    SwarmSpec.check(record, requested);
    int limit = SwarmSpec.historyLimit(record.taskHistoryLimit(), requested);
    long expiry = SwarmSpec.certExpiry(record.nodeCertExpiry(), requested);
    SwarmSettings settings = SwarmSpec.settings(proposer.state(), requested);
    Authority.Next next = nextAuthority(record, requested);
    if (worker) {
      rotate(proposer, NodeRole.WORKER, record.workerToken());
    }
    if (manager) {
      rotate(proposer, NodeRole.MANAGER, record.managerToken());
    }
    boolean kept = !settings.equals(SwarmSpec.settings(record));
    if (limit != record.taskHistoryLimit() || expiry != record.nodeCertExpiry() || kept) {
      long current = worker || manager ? record(proposer).version() : version;
      ClusterAccess.propose(
          proposer,
          new Command.UpdateCluster(cluster.now(), current, limit, expiry, kept ? settings : null));
    }
    boolean lock = SwarmSpec.autolock(record, requested);
    if (lock != (record.unlockKey() != null) || (lock && exchange.flag("rotateManagerUnlockKey"))) {
      ClusterAccess.propose(
          proposer, new Command.SetUnlockKey(cluster.now(), lock ? ManagerLock.newKey() : null));
    }
    if (next != null) {
      long current = record(proposer).version();
      ClusterAccess.propose(proposer, new Command.RotateAuthority(cluster.now(), current, next));
    }
    exchange.respond(200, null);
  }

  /** The requested new CA, or null; another {@code ForceRotate} than before asks for one. */
  private static Authority.@Nullable Next nextAuthority(ClusterRecord record, JsonNode requested) {
    JsonNode ca = requested.path("CAConfig");
    String certificate = ca.path("SigningCACert").asText("");
    String key = ca.path("SigningCAKey").asText("");
    if (!ca.path("ExternalCAs").isEmpty()) {
      throw new ApiException(400, SwarmSpec.NO_EXTERNAL_CA);
    }
    long rotation = ca.path("ForceRotate").asLong();
    boolean forced = rotation != 0 && rotation != SwarmSpec.settings(record).forceRotate();
    if (!forced && certificate.isEmpty() && key.isEmpty()) {
      return null;
    }
    Authority authority = record.authority();
    if (authority == null) {
      throw new ApiException(400, "the swarm has no CA to rotate");
    }
    if (certificate.isEmpty() && !key.isEmpty()) {
      throw new ApiException(400, "a CA key requires the matching certificate: add --ca-cert");
    }
    return AuthorityRotation.next(
        authority, certificate.isEmpty() ? null : certificate, key.isEmpty() ? null : key);
  }

  /** Replaces the secret in {@code SWMTKN-1-<digest of the CA>-<secret>}. */
  private void rotate(Proposer proposer, NodeRole role, String token) {
    int secret = token.lastIndexOf('-') + 1;
    ClusterAccess.propose(
        proposer,
        new Command.RotateToken(
            cluster.now(), role.word(), token.substring(0, secret) + ids.next()));
  }
}
