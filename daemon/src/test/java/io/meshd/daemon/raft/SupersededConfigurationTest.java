package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.meshd.daemon.raft.TestNetwork.Interference;
import io.meshd.daemon.raft.TestNetwork.Request;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A change of the members that its leader could not finish, and that a later leader abandoned. */
@Tag("slow")
final class SupersededConfigurationTest {
  private final RaftInvariants invariants = new RaftInvariants();
  private final LoadedManagers managers;

  SupersededConfigurationTest(@TempDir Path root) {
    managers = new LoadedManagers(root, invariants);
  }

  @Test
  void formerLeaderTakesNewConfigurationAlthoughItsEntryWasCommitted() throws Exception {
    try (managers) {
      lose(electionsExcept("n1"));
      managers.open("n1", new AtomixLog.Start.First());
      AtomixLog first = managers.log("n1");
      for (String node : List.of("n2", "n3", "n4", "n5")) {
        managers.open(node, new AtomixLog.Start.Join(first.members()));
      }
      AtomixLog heir = managers.log("n2");
      List<String> all = first.members();

      // Only n2 gets the removal of n5, and its entry.
      AtomicBoolean removing = new AtomicBoolean();
      lose(
          electionsExcept("n1")
              .or(
                  request -> {
                    removing.compareAndSet(false, configuresFour(request));
                    return removing.get()
                        && request.from().equals("n1")
                        && !request.to().equals("n2")
                        && !isHeartbeat(request);
                  }));
      var _ = first.remove(managers.log("n5").member());
      await().until(() -> heir.members().size() == 4);
      long entry = first.status().last();
      await().until(() -> heir.status().last() >= entry);

      // A leader that sends no entries replaces n2's configuration.
      Predicate<Request> withFirst =
          request -> List.of(request.from(), request.to()).contains("n1");
      Predicate<Request> entries =
          request -> request.kind().equals("append") && !request.from().equals("n2");
      String interim =
          Stream.of("n3", "n4", "n5")
              .max(Comparator.comparingLong(node -> managers.log(node).status().last()))
              .orElseThrow();
      lose(withFirst.or(entries).or(electionsExcept(interim)));
      await().until(() -> heir.members().equals(all));

      // n2 leads and commits the entry. Its heartbeats reach n1 before its configuration does.
      lose(withFirst.or(entries).or(electionsExcept("n2")));
      await().until(() -> heir.isLeader() && heir.status().committed() > entry);
      AtomicInteger heartbeats = new AtomicInteger();
      lose(
          electionsExcept("n2")
              .or(
                  request -> {
                    boolean toFirst = request.to().equals("n1") && request.from().equals("n2");
                    heartbeats.addAndGet(toFirst && isHeartbeat(request) ? 1 : 0);
                    return toFirst && !isHeartbeat(request);
                  }));
      await().until(() -> heartbeats.get() >= 3);

      lose(_ -> false);
      await().untilAsserted(() -> assertEquals(all, first.members()));
      assertEquals(List.of(), invariants.violations());
    }
  }

  /** Also loses n1's attempts to repeat the removal through a later leader. */
  private void lose(Predicate<Request> more) {
    Predicate<Request> requests = more.or(request -> request.kind().equals("leave"));
    managers.network.interfere(
        (request, response) ->
            !response && requests.test(request) ? Interference.LOST : Interference.INTACT);
  }

  private static Predicate<Request> electionsExcept(String candidate) {
    return request ->
        List.of("poll", "vote").contains(request.kind()) && !request.from().equals(candidate);
  }

  private static boolean configuresFour(Request request) {
    return request.kind().equals("configure")
        && request.decode(ConfigureRequest.class).members().size() == 4;
  }

  private static boolean isHeartbeat(Request request) {
    return request.kind().equals("append")
        && request.decode(AppendRequest.class).entries().isEmpty();
  }
}
