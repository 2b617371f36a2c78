package io.meshd.daemon.raft;

import com.esotericsoftware.kryo.KryoException;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageException;
import io.atomix.storage.StorageLevel;
import io.atomix.storage.journal.Indexed;
import io.atomix.utils.concurrent.ThreadContextFactory;
import io.atomix.utils.concurrent.ThreadModel;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated log on Atomix Raft 3.1.12, used as a library: a server with its log on disk, and a
 * client session through which this node proposes.
 *
 * <p>The path of an entry: {@link #propose} -> session (numbers it, so that a retry is applied
 * once) -> leader appends it -> followers append it, fsync, acknowledge, while the leader fsyncs ->
 * leader commits -> the machine applies it on each manager -> {@link AcknowledgedMark} -> the
 * answer.
 *
 * <p>{@link LogCompactor} replaces applied entries by a snapshot.
 *
 * <p>A single member becomes leader at once, without waiting for a heartbeat.
 *
 * <p>This file is long because it opens and closes all parts of Atomix in their order.
 */
public final class AtomixLog implements ReplicatedLog {
  private static final Logger LOG = LoggerFactory.getLogger(AtomixLog.class);
  private static final int FREE_SEGMENTS = 8;
  private static final int RESIGNED_TIMEOUTS = 3;
  private static final Duration START_LIMIT = Duration.ofSeconds(30);
  private static final Duration RESTORE_LIMIT = Duration.ofMinutes(30);
  private static final Duration JOIN_LIMIT = Duration.ofSeconds(60);

  /** Time to close the session; one that stays open expires by itself. */
  private static final Duration SESSION_LIMIT = Duration.ofMillis(500);

  /** Time after which a request to the leader is repeated, even if no other member leads. */
  private static final Duration ATTEMPT_LIMIT = Duration.ofSeconds(2);

  private static final Duration STOP_LIMIT = Duration.ofSeconds(5);
  private static final Duration DISK_INTERVAL = Duration.ofSeconds(1);

  private final Settings settings;
  private final String member;
  private final AcknowledgedMark mark;
  private final MachineService service;
  private final SealedContext raft;
  private final PersistentVote persistentVote;
  private final ProposalSession proposals;
  private final LeaderClient leaderClient;
  private final TimeLimit readLimit;
  private final RaftMessages messages;
  private final RemovedMembers removedMembers;
  private final RaftConfiguration membership;
  private final ConfigurationChanges changes;
  private final ServerMonitor monitor;
  private final Leadership leadership;
  private final ServerRules rules;
  private final LeaderRequests fromLeader;
  private final LogCompactor compactor;
  private final DiskSpace disk;
  private final StrainWatch strain = new StrainWatch();
  private final PeriodicCheck sampler;
  private final CompletableFuture<String> failureReason = new CompletableFuture<>();
  private final CompletableFuture<String> haltReason = new CompletableFuture<>();
  private volatile boolean closed;
  private final ExecutorService listeners =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("raft-members").factory());

  /**
   * @param directory folder of the log; created if it is missing
   * @param keys encrypt the log's files
   * @param segmentBytes maximum size of one log file
   * @param maxEntryBytes maximum size of an entry; each open segment buffers twice that
   * @param electionTimeout silence of the leader after which a follower asks for votes
   * @param heartbeat interval of the leader's heartbeats
   * @param proposalLimit how long a proposal waits for its answer
   */
  public record Settings(
      Path directory,
      DataKeys keys,
      int segmentBytes,
      int maxEntryBytes,
      Duration electionTimeout,
      Duration heartbeat,
      Duration proposalLimit) {
    /** The election timeout outlasts the pauses and slow syncs of throttled machines. */
    public static Settings of(Path directory, DataKeys keys) {
      return new Settings(
          directory,
          keys,
          1 << 20,
          1 << 18,
          Duration.ofSeconds(3),
          Duration.ofMillis(200),
          Duration.ofSeconds(10));
    }
  }

  /** How a member starts. */
  public sealed interface Start {
    /** Creates a new log with this member only. */
    record First() implements Start {}

    /** Continues with the log and membership on disk. */
    record Again() implements Start {}

    /**
     * Joins the log of other members.
     *
     * @param members names of existing members; some may be unreachable
     */
    record Join(List<String> members) implements Start {
      public Join {
        members = List.copyOf(members);
      }
    }
  }

  /** Whether the folder holds a log that can be reopened. */
  public static boolean holds(Path directory) {
    return MemberFile.holdsLog(directory);
  }

  /** Opens the log on disk, or creates a new one with this member only. */
  public static AtomixLog open(Settings settings, RaftTransport transport, Machine machine)
      throws IOException {
    boolean again = MemberFile.holdsLog(settings.directory());
    return open(settings, transport, machine, again ? new Start.Again() : new Start.First());
  }

  /**
   * Starts a member. For a single member, returns when it leads and has applied all acknowledged
   * entries; while its disk is full, it returns at once and leads later. For a joining member,
   * returns when it may vote and has applied the entries acknowledged before; if only the vote
   * takes long, it returns without and gets it later. For a restarted member of several, returns at
   * once, whether it reaches the others or not.
   *
   * @throws IOException when the log is damaged, in use or unreadable, or when the member cannot
   *     join; after a failed join it is no member, and the folder is empty
   */
  public static AtomixLog open(
      Settings settings, RaftTransport transport, Machine machine, Start start) throws IOException {
    Path directory = settings.directory();
    DurableFiles.createFolder(directory);
    if (start instanceof Start.Again && !MemberFile.holdsLog(directory)) {
      throw new IOException("there is no Raft log in " + directory);
    }
    if (start instanceof Start.Join && MemberFile.holdsLog(directory)) {
      throw new IOException("there is a Raft log in " + directory + " already");
    }
    if (start instanceof Start.Join) {
      MemberFile.beginJoin(directory);
    }
    Rejoin begun = Rejoin.read(directory);
    if (begun != null) {
      return open(settings, transport, machine, start, begun.restart(directory));
    }
    try {
      return open(settings, transport, machine, start, null);
    } catch (DamagedLogException e) {
      Rejoin rejoin = Rejoin.of(directory, storage(settings));
      if (!(start instanceof Start.Again) || rejoin == null) {
        throw e;
      }
      LOG.error(
          "{}. Its directory is kept, and this manager rejoins the Raft cluster of {}",
          e.getMessage(),
          rejoin.others());
      rejoin.begin(directory);
      return open(settings, transport, machine, start, rejoin);
    }
  }

  private static AtomixLog open(
      Settings settings,
      RaftTransport transport,
      Machine machine,
      Start start,
      @Nullable Rejoin rejoin)
      throws IOException {
    Path directory = settings.directory();
    AcknowledgedMark mark = AcknowledgedMark.open(directory.resolve("acknowledged"));
    try {
      LogCheck.removeEmptySegments(directory);
      String member = MemberFile.readOrCreate(directory, transport.self());
      AtomixLog log = new AtomixLog(settings, transport, machine, mark, member);
      try {
        log.start(start, rejoin);
        return log;
      } catch (IOException | RuntimeException e) {
        log.close();
        if (start instanceof Start.Join) {
          MemberFile.clear(directory);
        }
        throw e;
      }
    } catch (DataKeys.UnknownKeyException e) {
      mark.close();
      throw new IOException("the Raft log in " + directory + " cannot be read: " + e.getMessage());
    } catch (StorageException | KryoException e) {
      mark.close();
      throw new DamagedLogException(
          "the Raft log in " + directory + " cannot be read: " + e.getMessage());
    } catch (IOException | RuntimeException e) {
      mark.close();
      throw e;
    }
  }

  /**
   * Makes this stopped member the only one of its log, under a new name, after the permanent loss
   * of the majority. It keeps all its entries, and starts with {@link Start.Again} afterwards.
   *
   * @return the new name
   * @throws IOException when there is no log, it is in use, or a rejoin has not finished
   */
  public static String forceAlone(Path directory, DataKeys keys) throws IOException {
    if (Rejoin.isBegun(directory)) {
      throw new IOException(
          "this manager's Raft log was corrupt, and it has not finished rejoining the others: force"
              + " the new cluster on another manager, or restore a backup");
    }
    try (AcknowledgedMark _ = AcknowledgedMark.open(directory.resolve("acknowledged"))) {
      return ForceNewCluster.of(directory, storage(Settings.of(directory, keys)));
    } catch (StorageException | DataKeys.UnknownKeyException e) {
      throw new IOException("the Raft log in " + directory + " cannot be read: " + e.getMessage());
    }
  }

  private AtomixLog(
      Settings settings,
      RaftTransport transport,
      Machine machine,
      AcknowledgedMark mark,
      String name)
      throws IOException {
    this.settings = settings;
    this.readLimit = new TimeLimit(settings.proposalLimit());
    this.member = name;
    this.mark = mark;
    this.persistentVote = PersistentVote.open(settings.directory());
    this.service = new MachineService(machine, mark, this::fail, this::halt);
    this.messages = new RaftMessages(transport, name);
    MachineType type = new MachineType(service);
    MemberId self = MemberId.from(name);
    FollowerContact contact = new FollowerContact();
    this.removedMembers = new RemovedMembers(listeners);
    Elections elections =
        new Elections(
            settings.electionTimeout().minus(settings.heartbeat()),
            contact,
            removedMembers,
            persistentVote);
    this.membership = new RaftConfiguration(contact, settings.electionTimeout());
    this.disk =
        new DiskSpace(
            settings.directory(),
            FREE_SEGMENTS * (long) settings.segmentBytes(),
            settings.segmentBytes());
    this.rules =
        new ServerRules(elections, membership, removedMembers, contact, persistentVote, disk);
    RaftStorage storage = storage(settings);
    SealedSnapshots snapshots =
        new SealedSnapshots(storage, settings.keys(), service::snapshotFailed);
    // One thread: commands run in order anyway, and the daemon keeps its thread count low.
    ThreadContextFactory serverThreads =
        ThreadModel.SHARED_THREAD_POOL.factory("raft-server-%d", 1, LOG);
    // AcknowledgedMark locks the folder. Atomix' own lock file would remain after a crash.
    storage.unlock();
    this.raft =
        new SealedContext(
            self,
            new LocalMemberService(name),
            new ServerProtocol(messages, rules),
            storage,
            snapshots,
            type,
            serverThreads,
            disk,
            this::fail);
    raft.setElectionTimeout(settings.electionTimeout());
    raft.setHeartbeatInterval(settings.heartbeat());
    removedMembers.bind(raft);
    this.fromLeader =
        new LeaderRequests(
            raft,
            elections,
            membership,
            new FollowerLog(raft, persistentVote, mark.index()),
            disk,
            this::halt);
    this.compactor = new LogCompactor(raft, service, contact, disk);
    this.leaderClient = new LeaderClient(this::leaderId, ATTEMPT_LIMIT);
    raft.addLeaderElectionListener(_ -> leaderClient.leaderElected());
    this.proposals =
        new ProposalSession(self, type, messages, leaderClient, settings.proposalLimit());
    this.changes =
        new ConfigurationChanges(raft, messages, leaderClient, contact, removedMembers, disk);
    this.monitor =
        new ServerMonitor(
            raft, contact, removedMembers, membership, disk, changes, compactor, listeners);
    this.leadership =
        new Leadership(
            raft,
            this::catchUpWhileProgressing,
            () -> fail("elected leader, but cannot apply the Raft log entries"));
    sampler =
        PeriodicCheck.start(
            () -> strain.sample(System.nanoTime(), raft.getTerm(), raft.takeLongestSync()));
  }

  private static RaftStorage storage(Settings settings) {
    return RaftStorage.builder()
        .withPrefix("meshd")
        .withDirectory(settings.directory().toFile())
        .withStorageLevel(StorageLevel.DISK)
        .withNamespace(LogFormat.sealed(settings.keys()))
        .withMaxSegmentSize(settings.segmentBytes())
        .withMaxEntrySize(settings.maxEntryBytes())
        .withFlushOnCommit(true)
        .build();
  }

  private void start(Start start, @Nullable Rejoin rejoin) throws IOException {
    LogCheck.requireComplete(raft, mark.index(), persistentVote, settings.directory());
    raft.removeTornTail();
    // Atomix stores the term without a checksum, and takes a missing one for 0.
    Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
    raft.setTerm(Math.max(persistentVote.highestTerm(), last == null ? 0 : last.entry().term()));
    rules.bind(raft, fromLeader);
    // Without this, Atomix lets a member become a candidate only after it has applied what its
    // first leader had committed. If that leader failed before, no candidate might be left.
    raft.setLastApplied(0);
    new LeaderReads(raft, messages, settings.electionTimeout()).serve();
    changes.serve();
    monitor.start(rules::leaderCommit);
    if (rejoin != null) {
      LOG.warn("this manager is rejoining the Raft cluster. {}", rejoin.advice());
      var _ = proposals.connect();
      Joining joining = joining();
      new ControlLoop("raft-rejoin", "rejoin the Raft cluster", () -> rejoin(rejoin, joining))
          .retryWith(Backoff.everySecond())
          .untilSuccess()
          .neverStuck()
          .start();
    } else if (start instanceof Start.Again && isAlone() && !disk.hasRoom()) {
      Thread.ofVirtual().name("raft-disk").start(raft.guard().once(this::startOnceDiskHasRoom));
    } else {
      startMember(start);
    }
  }

  /** Meanwhile the node works with its last state, as it does without other managers. */
  private void startOnceDiskHasRoom() {
    while (!disk.hasRoom()) {
      if (closed) {
        return;
      }
      LockSupport.parkNanos(DISK_INTERVAL.toNanos());
    }
    try {
      startMember(new Start.Again());
    } catch (IOException | RuntimeException e) {
      fail(String.valueOf(e.getMessage()));
    }
  }

  private boolean isAlone() {
    return raft.getCluster().getActiveMemberStates().isEmpty();
  }

  private void startMember(Start start) throws IOException {
    switch (start) {
      case Start.First _ -> startWithDisk();
      case Start.Again _ -> {
        startWithDisk();
        // Only a member that was stopped while it joined has no vote.
        var _ = askForVote(joining());
      }
      case Start.Join join -> join(join.members());
    }
    if (haltReason.isDone()) {
      return;
    }
    requireSound();
    var connected = proposals.connect();
    if (isAlone()) {
      await(connected, "no Raft session was opened");
      await(leadership.start(), "the Raft log did not catch up");
    } else {
      var _ = leadership.start();
    }
  }

  /** Joins again under the new name, unless the log is closed meanwhile. */
  private void rejoin(Rejoin rejoin, Joining joining) throws IOException {
    try {
      if (!hasEnded()) {
        joining.receiveLog(rejoin.others(), JOIN_LIMIT);
        removeFormer(rejoin.former());
      }
      if (!hasEnded()) {
        // Before the vote, as in a join: a restart would otherwise delete the log of a voter.
        Rejoin.done(settings.directory());
        joining.awaitVote(this::hasEnded);
      }
      if (!hasEnded()) {
        var _ = leadership.start();
        LOG.info("this manager has rejoined the Raft cluster as {}", member);
      }
    } catch (IOException | RuntimeException e) {
      throw new IOException(e.getMessage() + ". " + rejoin.advice(), e);
    }
  }

  private void startWithDisk() throws IOException {
    if (raft.getCluster().getConfiguration() == null) {
      var _ = raft.getCluster().bootstrap(List.of(MemberId.from(member)));
    }
    if (!members().contains(member)) {
      throw new IOException(
          "this manager ("
              + member
              + ") is not a member of the Raft cluster stored in "
              + settings.directory());
    }
    boolean snapshot = raft.getSnapshotStore().getCurrentSnapshot() != null;
    await(
        CompletableFuture.runAsync(this::takeFirstRole, raft.getThreadContext()),
        "the Raft server did not start");
    if (isAlone()) {
      CompletableFuture<?> caughtUp =
          CompletableFuture.anyOf(catchUpWhileProgressing(), haltReason, failureReason);
      awaitQuietly(caughtUp, RESTORE_LIMIT);
      if (haltReason.isDone()) {
        return;
      }
      requireSound();
      if (failureReason.isDone()) {
        throw new IOException(failureReason.join());
      }
      await(caughtUp, "the Raft log did not catch up");
      if (snapshot && service.restoredIndex() == 0) {
        throw new DamagedLogException(
            "the Raft snapshot in " + settings.directory() + " cannot be used: it is truncated");
      }
    }
  }

  /**
   * Makes this member a follower, or the leader if it is alone. Both steps are one task of the Raft
   * thread, so that the election timer cannot fire between them.
   */
  private void takeFirstRole() {
    raft.transition(raft.getCluster().getMember().getType());
    if (isAlone() && !raft.isLeader()) {
      raft.transition(RaftServer.Role.CANDIDATE);
    }
  }

  private Joining joining() {
    return new Joining(raft, messages, leaderClient, removedMembers, this::catchUpWhileProgressing);
  }

  private void join(List<String> members) throws IOException {
    String node = RaftTransport.nodeOf(member);
    // Left by attempts that a crash ended, or by a log that was deleted.
    List<String> former =
        members.stream().filter(name -> RaftTransport.nodeOf(name).equals(node)).toList();
    List<String> others = new ArrayList<>(members);
    others.removeAll(former);
    Joining joining = joining();
    try {
      joining.receiveLog(others, JOIN_LIMIT);
      removeFormer(former);
      requireSound();
    } catch (IOException e) {
      joining.withdraw(others, STOP_LIMIT);
      throw e;
    }
    // From its vote on, the others may need this member for a majority: it must keep this log.
    MemberFile.endJoin(settings.directory());
    awaitQuietly(askForVote(joining).thenCompose(_ -> catchUp()), JOIN_LIMIT);
    if (removedMembers.isSelfRemoved()) {
      throw new IOException("this manager was removed while it was joining");
    }
  }

  private void removeFormer(List<String> names) throws IOException {
    for (String former : names) {
      await(changes.remove(former), "the former member " + former + " was not removed");
    }
  }

  /** Asks for this member's vote in the background; completes when it has one. */
  private CompletableFuture<Void> askForVote(Joining joining) {
    return CompletableFuture.runAsync(
        raft.guard().once(() -> joining.awaitVote(this::hasEnded)),
        task -> Thread.ofVirtual().name("raft-vote").start(task));
  }

  private boolean hasEnded() {
    return closed || haltReason.isDone() || removedMembers.isSelfRemoved();
  }

  private void requireSound() throws IOException {
    if (service.failure() != null) {
      throw new DamagedLogException(
          "the Raft snapshot in " + settings.directory() + " cannot be used: " + service.failure());
    }
  }

  /** Waits until the future completes or this member halts. */
  private void await(CompletableFuture<?> future, String failure) throws IOException {
    try {
      var _ =
          CompletableFuture.anyOf(future, haltReason)
              .get(START_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IOException(
          failure + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new IOException(failure + " within " + START_LIMIT.toSeconds() + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(failure, e);
    }
  }

  @Override
  public CompletableFuture<byte[]> propose(byte[] entry) {
    // Leaves 1 KiB for the fields that surround an entry in the log.
    int limit = settings.maxEntryBytes() - 1024;
    if (entry.length > limit) {
      return CompletableFuture.failedFuture(new TooLargeException(entry.length, limit));
    }
    String refusal = haltReason.isDone() ? haltReason.join() : leaderClient.lastRefusal();
    if (refusal != null) {
      return CompletableFuture.failedFuture(new RefusedException(refusal));
    }
    return proposals
        .propose(entry)
        .exceptionallyCompose(AtomixLog::toLogException)
        .thenApply(MachineService::answerOf);
  }

  @Override
  public CompletableFuture<Void> catchUp() {
    if (leadsAlone()) {
      return CompletableFuture.completedFuture(null);
    }
    long deadline = System.nanoTime() + settings.proposalLimit().toNanos();
    CompletableFuture<Void> caughtUp =
        leaderClient
            .ask(
                leader -> messages.bytes(leader, LeaderReads.INDEX, new byte[0]),
                _ -> true,
                deadline)
            .thenCompose(index -> awaitApplied(ByteBuffer.wrap(index).getLong(), deadline));
    return readLimit.on(caughtUp).exceptionallyCompose(AtomixLog::toLogException);
  }

  /** Catches up for as long as a snapshot arrives or is restored, or entries are applied. */
  private CompletableFuture<Void> catchUpWhileProgressing() {
    long before = progress();
    return catchUp()
        .exceptionallyCompose(
            error ->
                !hasEnded()
                        && service.failure() == null
                        && (service.isRestoring() || progress() != before)
                    ? catchUpWhileProgressing()
                    : CompletableFuture.failedFuture(error));
  }

  private long progress() {
    return raft.getLastApplied() + fromLeader.snapshotProgress();
  }

  /**
   * Whether only this member can have acknowledged entries. This member applies an entry before it
   * acknowledges it, so it is up to date, and reads need not wait for entries that are on their way
   * to the disk.
   */
  private boolean leadsAlone() {
    return isLeader() && raft.getThreadContext().isAlone() && !haltReason.isDone();
  }

  /**
   * Waits until an index is applied. Atomix also counts entries that a stopped machine has skipped,
   * so the wait never ends for such a one.
   */
  private CompletableFuture<Void> awaitApplied(long index, long deadline) {
    return raft.applied()
        .await(index, deadline - System.nanoTime())
        .thenCompose(
            _ ->
                service.failure() != null
                    ? new CompletableFuture<>()
                    : CompletableFuture.completedFuture(null));
  }

  private static <T> CompletableFuture<T> toLogException(Throwable error) {
    Throwable cause =
        error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    if (cause instanceof NoLeaderException
        || cause instanceof RefusedException
        || cause instanceof UnknownOutcomeException) {
      return CompletableFuture.failedFuture(cause);
    }
    return CompletableFuture.failedFuture(
        new NoLeaderException("no response from a leader: " + cause));
  }

  @Override
  public void abstain(Duration time) {
    rules.abstain(time);
  }

  @Override
  public void resign(String reason) {
    raft.getThreadContext()
        .execute(
            () -> {
              if (raft.isLeader() && !isAlone()) {
                LOG.warn("{}: stepping down as leader", reason);
                rules.abstain(settings.electionTimeout().multipliedBy(RESIGNED_TIMEOUTS));
                raft.setLeader(null);
                raft.transition(RaftServer.Role.FOLLOWER);
              }
            });
  }

  @Override
  public boolean isLeader() {
    return leadership.leads() && !monitor.isStalled();
  }

  @Override
  public void onRole(RoleListener listener) {
    leadership.add(listener);
  }

  @Override
  public String member() {
    return member;
  }

  @Override
  public @Nullable String leader() {
    MemberId id = leaderId();
    return id == null || monitor.isStalled() ? null : id.id();
  }

  @Override
  public String problem() {
    CompletableFuture<String> stop = haltReason.isDone() ? haltReason : failureReason;
    if (stop.isDone()) {
      return "the manager has stopped participating in Raft (" + stop.join() + ")";
    }
    if (monitor.isStalled()) {
      return "the manager's Raft thread is blocked";
    }
    if (leaderId() == null) {
      return "the manager does not receive the Raft log from the leader";
    }
    if (monitor.isBehind()) {
      return disk.hadRoom() ? "the manager is behind the leader's Raft log" : disk.message();
    }
    return "";
  }

  @Override
  public Strain strain() {
    return strain.total();
  }

  @Override
  public Path directory() {
    return settings.directory();
  }

  private @Nullable MemberId leaderId() {
    RaftMember known = raft.getLeader();
    return known == null ? null : known.memberId();
  }

  @Override
  public List<String> members() {
    return RaftConfiguration.names(raft);
  }

  @Override
  public Map<String, Boolean> reachable() {
    return monitor.isStalled() ? Map.of() : membership.reachable(raft);
  }

  @Override
  public CompletableFuture<Void> remove(String former) {
    return changes.remove(former);
  }

  @Override
  public CompletableFuture<Void> stepDown() {
    return changes.stepDown();
  }

  @Override
  public void onBroken(Consumer<String> listener) {
    notifyOf(failureReason, listener);
  }

  /** Stops voting and leading until the log is reopened, because its files cannot be used. */
  private void fail(String reason) {
    if (closed) {
      return; // its files are being closed, and must not be opened again
    }
    LOG.error("this manager stops participating in Raft until its log is reopened: {}", reason);
    rules.fallSilent();
    raft.getThreadContext()
        .execute(
            () -> {
              raft.transition(RaftServer.Role.INACTIVE);
              raft.dropUnforced();
            });
    failureReason.complete(reason);
  }

  @Override
  public void onHalted(Consumer<String> listener) {
    notifyOf(haltReason, listener);
  }

  /** Not by {@code thenAcceptAsync}, which would hide what the listener throws. */
  private void notifyOf(CompletableFuture<String> reason, Consumer<String> listener) {
    var _ = reason.thenAccept(text -> listeners.execute(() -> listener.accept(text)));
  }

  /** Stops voting and leading until a restart. Others continue, and this log stays as it is. */
  private void halt(String reason) {
    LOG.error("this manager has stopped participating in Raft: {}", reason);
    rules.fallSilent();
    raft.getThreadContext()
        .execute(
            () -> {
              raft.setLeader(null);
              raft.transition(RaftServer.Role.INACTIVE);
            });
    haltReason.complete(reason);
  }

  @Override
  public void onMembers(MembersListener listener) {
    monitor.add(listener);
  }

  @Override
  public void onRemoved(Runnable listener) {
    removedMembers.onSelfRemoved(listener);
  }

  @Override
  public LogStatus status() {
    return new LogStatus(
        raft.getTerm(),
        raft.getLogWriter().getLastIndex(),
        raft.getCommitIndex(),
        service.lastApplied(),
        isLeader(),
        leader() != null,
        members().size());
  }

  /** The member's state for log lines and failed tests. */
  @Override
  public String toString() {
    return "%s: %s in term %d, leader %s, last entry %d, committed %d, applied %d, members %s"
        .formatted(
            member,
            raft.getRole(),
            raft.getTerm(),
            leader(),
            raft.getLogWriter().getLastIndex(),
            raft.getCommitIndex(),
            raft.getLastApplied(),
            raft.getCluster().getMembers());
  }

  @Override
  public void close() {
    closed = true;
    sampler.close();
    raft.guard().close();
    leadership.close();
    if (leaderId() != null) {
      awaitQuietly(proposals.closeSession(), SESSION_LIMIT);
    }
    leaderClient.close();
    awaitQuietly(proposals.closeClient(), STOP_LIMIT);
    awaitQuietly(
        CompletableFuture.runAsync(
            () -> {
              rules.fallSilent();
              monitor.stop();
              raft.transition(RaftServer.Role.INACTIVE);
            },
            raft.getThreadContext()),
        STOP_LIMIT);
    compactor.close();
    fromLeader.close();
    raft.close();
    listeners.shutdown();
    try (mark;
        persistentVote) {
      LOG.debug("closed");
    } catch (IOException e) {
      LOG.warn("cannot close the file with the last acknowledged Raft index: {}", e.getMessage());
    }
  }

  private static void awaitQuietly(CompletableFuture<?> future, Duration limit) {
    try {
      future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("error while stopping Raft", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
