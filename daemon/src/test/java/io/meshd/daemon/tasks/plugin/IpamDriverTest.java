package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.plugin.PluginMessages.AddressRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests and returns addresses on a node whose state is older than the leader's. */
@Timeout(300)
@Tag("root")
class IpamDriverTest {
  @TempDir Path folder;

  private final TestCluster leader = TestCluster.of(1);
  private final StateHolder states = new StateHolder();
  private final ApiServer api =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  private IpamDriver driver;
  private String pool;
  private int requests;

  /** Opens when the cluster has a leader for removals. */
  private volatile CountDownLatch elected = new CountDownLatch(0);

  @BeforeEach
  void open() throws IOException {
    leader.done(TestCluster.createNetwork("net", "mynet"));
    pool = leader.network("mynet").subnet();
    states.onState(leader.state());
    api.routes().add(Access.LOCAL, "POST", Paths.CONTAINER_ENDPOINTS, this::attach);
    api.routes().add(Access.LOCAL, "DELETE", Paths.CONTAINER_ENDPOINTS + "/{id}", this::detach);
    api.openUnix(folder.resolve("api"));
    driver = driver(Duration.ofMinutes(5));
  }

  /** {@code limit}: how long Docker waits for the return of an address. */
  private IpamDriver driver(Duration limit) throws IOException {
    Path socket = folder.resolve("api");
    Bindings bindings = new Bindings(folder.resolve("bindings"));
    ClusterCalls cluster = new ClusterCalls(socket);
    return new IpamDriver(
        "n1",
        new OverlayLookup(states, bindings, new Engine(folder.resolve("engine"), socket)),
        bindings,
        cluster,
        new EndpointRemovals(cluster, limit));
  }

  @AfterEach
  void close() throws IOException {
    api.close();
  }

  private void attach(Exchange call) throws IOException {
    Mesh.ContainerAttachRequest wanted = call.json(Mesh.ContainerAttachRequest.class);
    String id = "e" + ++requests;
    leader.done(
        new Command.AttachContainer(TestCluster.AT, id, "n1", wanted.network(), wanted.address()));
    NetworkRecord network = leader.network("mynet");
    EndpointRecord made = Objects.requireNonNull(leader.state().endpoints().get(id));
    call.respond(
        201, Map.of("ID", id, "IPv4Address", network.withPrefix(made.attachment().address())));
  }

  private void detach(Exchange call) throws InterruptedException {
    elected.await();
    leader.done(new Command.DetachEndpoint(TestCluster.AT, call.param("id")));
    call.respond(204, null);
  }

  private AddressRequest wanted(String address) {
    return new AddressRequest(pool, address, null);
  }

  /** {@code docker restart} of a container with {@code --ip}. */
  @Test
  void returnedAddressIsRequestedAgain() throws IOException {
    String address = pool.replace(".0/24", ".50");
    var _ = driver.request(wanted(address));
    states.onState(leader.state());
    driver.release(wanted(address));
    assertEquals(0, leader.state().endpoints().size());
    assertEquals(address + "/24", driver.request(wanted(address)).address());
    assertEquals(1, leader.state().endpoints().size());
  }

  /** After a power cut, dockerd returns the addresses of all containers before it starts them. */
  @Test
  void dockerDoesNotWaitForLeaderToReturnAddress() throws IOException {
    driver = driver(Duration.ofSeconds(1));
    String address = pool.replace(".0/24", ".50");
    var _ = driver.request(wanted(address));
    states.onState(leader.state());
    elected = new CountDownLatch(1);
    assertThrows(IOException.class, () -> driver.release(wanted(address)));
    elected.countDown();
    var _ = driver.request(wanted(address));
    assertEquals(Set.of("e2"), leader.state().endpoints().keySet());
  }
}
