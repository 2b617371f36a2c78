package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.ImageStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes sure that the Engine has a task's image. An image that is named by its digest is pulled
 * only if it is missing. The same tag may mean another image today, so it is pulled for each task,
 * and the Engine's copy is used where the registry has none or does not answer.
 */
final class EngineImages implements ImageStore {
  private static final Logger LOG = LoggerFactory.getLogger(EngineImages.class);

  /**
   * How long the Engine may be silent during a pull. It tells of its progress, so a large image may
   * take longer.
   */
  private static final Duration PULL = Duration.ofMinutes(30);

  private static final String REGISTRY_AUTH = "X-Registry-Auth";

  /** How long a task whose image is there waits for a registry that does not answer. */
  private static final Duration REGISTRY_ANSWERS = Duration.ofSeconds(10);

  /** How long a silent registry is not asked about images that are there. */
  private static final Duration REGISTRY_RESTS = Duration.ofMinutes(1);

  /** The characters of an image reference, which becomes part of a path. */
  private static final Pattern REFERENCE = Pattern.compile("[\\w\\[][\\w.:/@+\\[\\]-]*");

  private final EngineCalls calls;
  private final ImageCleanup cleanup;
  private final Duration patience;

  /** The Engine's last message about a pull, and whether it reports an error. */
  private record Pulled(String message, boolean failed) {
    Pulled {
      message = EngineErrors.withoutSecrets(message);
    }
  }

  /** Registries that did not answer, with the time of that (System.nanoTime). */
  private final Map<String, Long> silent = new ConcurrentHashMap<>();

  private volatile BiPredicate<String, String> justPulled = (_, _) -> false;

  EngineImages(EngineCalls calls, ImageCleanup cleanup) {
    this(calls, cleanup, REGISTRY_ANSWERS);
  }

  EngineImages(EngineCalls calls, ImageCleanup cleanup, Duration patience) {
    this.calls = calls;
    this.cleanup = cleanup;
    this.patience = patience;
  }

  @Override
  public void skipRefreshIf(BiPredicate<String, String> pulled) {
    justPulled = pulled;
  }

  /** Ensures a container's image and those that it mounts. */
  void ensureAll(
      String serviceId,
      DesiredContainer container,
      @Nullable String registryAuth,
      LongConsumer pulling)
      throws IOException {
    if (!justPulled.test(serviceId, container.image()) || !has(container.image())) {
      ensure(container.image(), registryAuth, pulling);
    }
    if (ComposeLabels.isUsedBy(container.spec())) {
      cleanup.keepTag(container.image());
    }
    for (Containers.Mount mount : container.mounts()) {
      if ("image".equals(mount.type())) {
        String image = mount.source();
        if (image == null || !REFERENCE.matcher(image).matches()) {
          throw new RefusedException(
              400, "mount %s: \"%s\" is not a valid image".formatted(mount.target(), image));
        }
        ensure(
            image,
            registryAuth == null
                ? null
                : new RegistryAuth(registryAuth).boundTo(container.image()).header(),
            pulling);
      }
    }
  }

  /**
   * Pulls the image, unless the Engine has exactly this one.
   *
   * @param image name with tag or digest
   * @param registryAuth the value of {@code X-Registry-Auth} for the pull, or null; secret
   * @param pulling gets the duration of a pull in parts, in nanoseconds, perhaps on another thread.
   *     The Engine's silence before an error is not part of it
   * @throws RefusedException with the registry's error, when the image cannot be pulled
   * @throws IOException also when the Engine ends during the pull
   */
  void ensure(String image, @Nullable String registryAuth, LongConsumer pulling)
      throws IOException {
    if (has(image)) {
      if (!image.contains("@")
          && !image.startsWith("sha256:")
          && !isSilent(RegistryAuth.registryOf(image))) {
        JsonNode before = cleanup.beforePull();
        update(image, registryAuth, pulling);
        cleanup.afterPull(before, image);
      }
      return;
    }
    if (image.startsWith("sha256:")) {
      // A pull would ask Docker Hub for a repository of that name.
      throw new RefusedException(404, "No such image: " + image);
    }
    JsonNode before = cleanup.beforePull();
    Pulled pulled = pull(image, registryAuth, pulling);
    cleanup.afterPull(before, image);
    if (has(image)) {
      return;
    }
    if (!pulled.failed()) {
      // The Engine's answer ends with the connection, so an answer that was cut off looks complete.
      throw new IOException("the Docker Engine stopped while pulling image " + image);
    }
    String error = pulled.message();
    if (registryAuth != null && !new RegistryAuth(registryAuth).isFor(image)) {
      error += " (the service's login is for another registry, so it was not sent)";
    }
    LOG.info("cannot pull image {}: {}", image, error);
    throw new RefusedException(404, error);
  }

  @Override
  public void ensure(String image, @Nullable String registryAuth) throws IOException {
    ensure(image, registryAuth, _ -> {});
  }

  private boolean isSilent(String registry) {
    Long since = silent.get(registry);
    return since != null && System.nanoTime() - since < REGISTRY_RESTS.toNanos();
  }

  /** Pulls an image that the Engine has; gives up if the registry does not answer soon. */
  private void update(String image, @Nullable String registryAuth, LongConsumer pulling)
      throws IOException {
    CountDownLatch answered = new CountDownLatch(1);
    LongConsumer heard =
        nanos -> {
          answered.countDown();
          pulling.accept(nanos);
        };
    FutureTask<Pulled> pull =
        new FutureTask<>(() -> pull(image, registryAuth, heard)) {
          @Override
          protected void done() {
            answered.countDown();
          }
        };
    Thread.ofVirtual().name("image-pull").start(pull);
    try {
      if (answered.await(patience.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.debug("image {}: {}", image, pull.get().message());
      } else {
        silent.put(RegistryAuth.registryOf(image), System.nanoTime());
        LOG.info("image {}: the registry does not respond, using the local copy", image);
      }
    } catch (ExecutionException e) {
      LOG.info("cannot pull image {}, using the local copy: {}", image, e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the task is being stopped");
    } finally {
      pull.cancel(true);
    }
  }

  private boolean has(String image) throws IOException {
    return cleanup.use(image) != null;
  }

  /**
   * Pulls an image. Every stored login reaches the Engine here, and only for its own registry.
   *
   * @param heard gets the nanoseconds since the beginning when the registry has answered, or the
   *     Engine has given it up, and then those since the last call with each message of the Engine
   */
  private Pulled pull(String image, @Nullable String registryAuth, LongConsumer heard)
      throws IOException {
    String path =
        "/images/create?fromImage=%s&tag=%s"
            .formatted(Engine.encoded(name(image)), Engine.encoded(tag(image)));
    Pulled pulled = new Pulled("", false);
    Map<String, String> headers =
        registryAuth != null && new RegistryAuth(registryAuth).isFor(image)
            ? Map.of(REGISTRY_AUTH, registryAuth)
            : Map.of();
    long last = System.nanoTime();
    try (EngineAnswer answer = calls.engine().ask("POST", path, null, headers, PULL)) {
      last = tell(heard, last);
      try (MappingIterator<JsonNode> each =
          Json.MAPPER.readerFor(JsonNode.class).readValues(answer.okBody())) {
        while (each.hasNextValue()) {
          JsonNode line = each.nextValue();
          last = tell(heard, last);
          // "error" is deprecated since API 1.48.
          String error =
              line.path("errorDetail").path("message").asText(line.path("error").asText());
          pulled =
              new Pulled(error.isEmpty() ? line.path("status").asText() : error, !error.isEmpty());
        }
      }
    } catch (ApiException e) {
      return new Pulled(e.text(), true);
    }
    return pulled;
  }

  /** Passes on the time since {@code last}, and returns the present one. */
  private static long tell(LongConsumer heard, long last) {
    long now = System.nanoTime();
    heard.accept(now - last);
    return now;
  }

  /** The image's name without tag and digest. */
  static String name(String image) {
    String plain = image.replaceFirst("@.*", "");
    int colon = plain.lastIndexOf(':');
    return colon > plain.lastIndexOf('/') ? plain.substring(0, colon) : plain;
  }

  /** The digest or the tag, else "latest": without one, the Engine would pull all tags. */
  static String tag(String image) {
    int at = image.indexOf('@');
    if (at >= 0) {
      return image.substring(at + 1);
    }
    int colon = image.lastIndexOf(':');
    return colon > image.lastIndexOf('/') ? image.substring(colon + 1) : "latest";
  }
}
