package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.certs.AuthorityFollower;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.Heartbeat;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.OwnAddress;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.cluster.history.HistoryConflict;
import io.meshd.daemon.cluster.history.RivalSearch;
import io.meshd.daemon.cluster.watch.StateWatch;
import io.meshd.daemon.host.disk.DiskProbe;
import io.meshd.daemon.host.disk.LatestWrite;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A worker: gets its states from a manager's stream, and keeps the last one without it. */
public final class WorkerRole extends ClusterRole {
  private static final Duration REFUSED_LIMIT = Duration.ofSeconds(3);
  private static final Duration SILENCE_LIMIT = Duration.ofSeconds(10);

  private final AuthorityFollower authority;
  private final CertificateRenewal renewal;

  private final ClusterClient client;
  private final ManagerAddresses managers;
  private final StateWatch watch;
  private final RemoteReports remote;
  private final Heartbeat heartbeat;
  private final LeaderForwarder forwarder;
  private final RivalSearch rivals;

  public WorkerRole(NodeContext context) {
    super(context);
    NodeCredentials credentials = credentials();
    client = parts.add(ClusterClient.ofManagers(credentials));
    LatestWrite addresses = new LatestWrite();
    managers =
        new ManagerAddresses(
            identity().managers(), known -> addresses.submit(() -> context.keepManagers(known)));
    watch = parts.add(new StateWatch(managers, client, context.cache()), _ -> startWatch());
    remote = new RemoteReports(managers, client);
    DiskProbe disk = new DiskProbe(context.files().dataDir());
    watch.subscribe(_ -> disk.request());
    OwnAddress address = new OwnAddress(identity());
    heartbeat = new Heartbeat(remote, () -> address.problemOr(impairment(disk)));
    parts.add(heartbeat, Heartbeat::start);
    rivals =
        new RivalSearch(
            identity().nodeId(), watch::state, watch::connected, _ -> false, managers, client);
    parts.add(rivals, _ -> rivals.start(() -> {}));
    authority = new AuthorityFollower(credentials, context.store()::saveRoots);
    renewal = new CertificateRenewal(credentials, remote::renew, context.store()::saveCertificate);
    parts.add(renewal, CertificateRenewal::start);
    describeBy(context, remote::describe);
    forwarder = new LeaderForwarder(managers::list, () -> null, client);
  }

  /** Why this node cannot start tasks, or empty. */
  private String impairment(DiskProbe disk) {
    HistoryConflict refused = watch.conflict();
    return refused == null ? disk.problem() : refused.text();
  }

  @Override
  public @Nullable HistoryConflict historyConflict() {
    HistoryConflict refused = watch.conflict();
    return refused == null ? rivals.conflict() : refused;
  }

  private void startWatch() {
    LatestWrite roots = new LatestWrite();
    watch.subscribe(
        state -> {
          if (authority.hasNews(state)) {
            roots.submit(
                () -> {
                  authority.onState(state);
                  renewal.onState(watch.state());
                });
          }
        });
    watch.subscribe(renewal);
    watch.start();
  }

  @Override
  public void useRoundTrips(Function<String, RoundTrip> source) {
    client.useRoundTrips(source);
  }

  @Override
  public LeaderForwarder forwarder() {
    return forwarder;
  }

  /** True while a manager's stream is open. */
  @Override
  public boolean upToDate() {
    return watch.connected();
  }

  /**
   * Whether to work with the old state, {@code waited} after the start. Refused connections show
   * soon that no manager runs; silence can also mean that this node is slow, so it takes longer. A
   * removed node does not start its old tasks again: others have replaced them.
   */
  @Override
  public boolean worksAlone(Duration waited) {
    if (watch.removed()) {
      return watch.workEnded();
    }
    return watch.connectionsRefused()
        ? waited.compareTo(REFUSED_LIMIT) >= 0
        : waited.compareTo(SILENCE_LIMIT) >= 0 && watch.failedRounds() >= 3;
  }

  @Override
  public ClusterState state() {
    return watch.state();
  }

  @Override
  public void subscribe(StateListener listener) {
    watch.subscribe(listener);
  }

  @Override
  public AgentMessages.AssignmentsAnswer askAssignments(AgentMessages.AssignmentsCall call)
      throws IOException, InterruptedException {
    return remote.assignments(call);
  }

  @Override
  public X509Certificate askCertificate(String request) throws IOException, InterruptedException {
    return remote.renew(request);
  }

  @Override
  public @Nullable String leaderAddress() {
    List<String> known = managers.list();
    return known.isEmpty() ? null : known.getFirst();
  }

  @Override
  public List<String> managers() {
    return managers.all();
  }

  @Override
  public boolean isExpelled() {
    return watch.removed();
  }

  @Override
  public String error() {
    // Managers refuse an invalid certificate in the TLS handshake, without a message.
    String invalid = watch.connected() ? "" : credentials().invalidity();
    return invalid.isEmpty() ? watch.refusal() : invalid;
  }

  /**
   * Drops the reports of a removed node. If they failed, it would restart tasks by itself, as it
   * does without a leader.
   */
  @Override
  public void report(List<Command.Report> reports) throws IOException, InterruptedException {
    if (!watch.removed()) {
      remote.send(reports);
    }
  }

  @Override
  public void reportPull(ImagePull.Result result) throws IOException, InterruptedException {
    remote.pulled(result);
  }

  @Override
  public void announcePause(boolean successorFollows) {
    heartbeat.close();
    // Closed first: a stream that is opened after the pause would look like the next daemon's.
    watch.close();
    sendOrLog(() -> remote.pause(successorFollows), "this daemon is stopping");
  }

  @Override
  public void announceLeave() {
    sendOrLog(remote::leave, "this node is leaving");
  }
}
