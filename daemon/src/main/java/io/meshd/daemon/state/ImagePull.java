package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import org.jspecify.annotations.Nullable;

/**
 * A node's pull of the image of an update, before the update stops a task.
 *
 * @param pending whether the leader waits for the node's result
 * @param error why the last attempt has failed, or null
 * @param at the time of the last request or result
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ImagePull(String image, boolean pending, @Nullable String error, String at) {
  /** In the message of an update, this precedes the image's name and the registry's error. */
  private static final String FAILED = FixedText.PULL_FAILED.text();

  /** A node's report. {@code update}: as {@link ServiceRecord#runningUpdate} gives it. */
  public record Result(String serviceId, String update, @Nullable String error) {}

  public boolean succeeded() {
    return !pending && error == null;
  }

  /** The end of an update's message. */
  public String failure(String hostname) {
    return FAILED + ": " + image + " on " + hostname + ": " + error;
  }

  /** The {@link #failure} in the message of an update, or null. */
  public static @Nullable String failureIn(Services.@Nullable UpdateStatus update) {
    UpdateObstacle obstacle = UpdateObstacle.of(update);
    return obstacle != null && obstacle.kind() == UpdateObstacle.Kind.NO_IMAGE
        ? obstacle.text()
        : null;
  }

  /** The status without the details of a {@link #failure}, which quote the spec. */
  public static Services.@Nullable UpdateStatus outline(Services.@Nullable UpdateStatus update) {
    String failure = failureIn(update);
    return update == null || failure == null
        ? update
        : new Services.UpdateStatus(
            update.state(),
            update.startedAt(),
            update.completedAt(),
            String.valueOf(update.message()).replace(failure, FAILED));
  }
}
