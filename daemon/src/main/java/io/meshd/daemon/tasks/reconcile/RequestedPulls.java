package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.tasks.runtime.ImageStore;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Runs the {@link ImagePull}s for which the state asks this node, and reports their results. */
public final class RequestedPulls implements StateListener, AutoCloseable {
  /**
   * Any change of a service withdraws its request for a moment, which must not end the download.
   */
  private static final Duration LINGER = Duration.ofSeconds(10);

  /** For so long an error that may pass is retried, before it fails the update. */
  private static final Duration OUTAGE = Duration.ofSeconds(20);

  private static final Duration RETRY = Duration.ofSeconds(2);
  private static final Pattern PASSING =
      Pattern.compile(
          "(?i)connection (refused|reset)|time ?out|deadline exceeded|\\bEOF\\b|too ?many ?requests|temporary|misbehaving|no route to host|\\b50[0234] |Engine stopped");

  /** Sends a result; blocks until it is in the state. */
  @FunctionalInterface
  public interface Sink {
    void report(ImagePull.Result result) throws IOException, InterruptedException;
  }

  private record Source(String serviceId, String image, @Nullable RegistryAuth login) {}

  private final String nodeId;
  private final ImageStore images;
  private final Sink sink;
  private final ControlLoop loop =
      new ControlLoop("image-pulls", "pull the images of updates", this::pass)
          .retryWith(Backoff.everySecond());

  /** The services whose updates have asked this node, by ID. */
  private final Map<String, ServiceRecord> asking = new ConcurrentHashMap<>();

  private final Map<Source, Download> downloads = new ConcurrentHashMap<>();
  private Map<String, ServiceRecord> known = Map.of();

  private final class Download extends FutureTask<Boolean> {
    long wantedNanos;

    /** The request that has got the result; a later one needs another attempt. */
    @Nullable ImagePull answered;

    Download(Source source) {
      super(() -> pull(source));
    }

    @Override
    protected void done() {
      loop.wake();
    }
  }

  public RequestedPulls(String nodeId, ImageStore images, Sink sink) {
    this.nodeId = nodeId;
    this.images = images;
    this.sink = sink;
  }

  public void start() {
    images.skipRefreshIf(this::hasPulled);
    loop.start();
  }

  @Override
  public synchronized void onState(ClusterState state) {
    RecordMap.changes(known, state.services(), (id, _, service) -> follow(id, service));
    known = state.services();
  }

  private void follow(String id, @Nullable ServiceRecord service) {
    if (service != null && service.pulls().containsKey(nodeId)) {
      asking.put(id, service);
      loop.wake();
    } else {
      asking.remove(id);
    }
  }

  private boolean hasPulled(String serviceId, String image) {
    ServiceRecord service = asking.get(serviceId);
    ImagePull pull = service == null ? null : service.pulls().get(nodeId);
    return pull != null && pull.succeeded() && pull.image().equals(image);
  }

  private void pass() throws IOException, InterruptedException {
    long began = System.nanoTime();
    for (ServiceRecord service : asking.values()) {
      ImagePull request = service.pulls().get(nodeId);
      String update = service.runningUpdate();
      if (request != null && request.pending() && update != null) {
        serve(new Source(service.id(), request.image(), service.registryAuth()), request, update);
      }
    }
    downloads.forEach(
        (source, download) -> {
          if (began - download.wantedNanos > LINGER.toNanos()) {
            download.cancel(true);
            downloads.remove(source, download);
          }
        });
    if (!downloads.isEmpty()) {
      loop.repeatIn(Duration.ofSeconds(1));
    }
  }

  private void serve(Source source, ImagePull request, String update)
      throws IOException, InterruptedException {
    Download download = downloads.get(source);
    if (download == null || (download.answered != null && !download.answered.equals(request))) {
      download = new Download(source);
      var _ = downloads.put(source, download);
      Thread.ofVirtual().name("image-pull").start(download);
    }
    download.wantedNanos = System.nanoTime();
    if (download.isDone() && !download.isCancelled() && download.answered == null) {
      Throwable error = download.state() == Future.State.FAILED ? download.exceptionNow() : null;
      sink.report(
          new ImagePull.Result(
              source.serviceId, update, error == null ? null : String.valueOf(error.getMessage())));
      download.answered = request;
    }
  }

  private boolean pull(Source source) throws IOException, InterruptedException {
    Long failingSince = null;
    while (true) {
      try {
        images.ensure(source.image, source.login == null ? null : source.login.header());
        return true;
      } catch (IOException e) {
        failingSince = Objects.requireNonNullElseGet(failingSince, System::nanoTime);
        if (!mayPass(String.valueOf(e.getMessage()))
            || System.nanoTime() - failingSince >= OUTAGE.toNanos()) {
          throw e;
        }
      }
      Thread.sleep(RETRY);
    }
  }

  /** Whether the error is that of an outage. A node without a resolver or a route has none. */
  static boolean mayPass(String error) {
    return PASSING.matcher(error).find()
        && !error.matches("(?s).*(lookup .*(connection refused|no such host)|unreachable).*");
  }

  @Override
  public void close() {
    loop.close();
    downloads.values().forEach(download -> download.cancel(true));
  }
}
