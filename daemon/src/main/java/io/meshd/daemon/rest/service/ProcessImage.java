package io.meshd.daemon.rest.service;

import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates between the runtime {@code process} in the state and the image {@code process} in
 * Docker's API. Docker's clients do not know that runtime: they write a tag after the image, and
 * refuse to send back a spec whose Runtime is not {@code container}.
 */
public final class ProcessImage {
  private ProcessImage() {}

  private static final String NAME = Services.TaskSpec.PROCESS;
  private static final Pattern NAMES = Pattern.compile(NAME + "(:latest)?(@sha256:[0-9a-f]{64})?");

  public static boolean isProcess(@Nullable String image) {
    return image != null && NAMES.matcher(image).matches();
  }

  /** The task as the state stores it, where an image decides the runtime. */
  static Services.TaskSpec toRuntime(Services.TaskSpec task) {
    String image = task.containerSpec().image();
    if (image == null || image.isEmpty()) {
      return task;
    }
    return isProcess(image)
        ? task.with(task.containerSpec().withImage(null), NAME)
        : task.with(task.containerSpec(), NAME.equals(task.runtime()) ? null : task.runtime());
  }

  /** The task as Docker's clients read it: with fields that its responses always have. */
  public static Services.TaskSpec toImage(Services.TaskSpec task) {
    Services.TaskSpec shown = task.forceUpdate() == null ? task.withForceUpdate(0) : task;
    Services.RestartPolicy policy = task.restartPolicy();
    if (policy != null) {
      shown =
          shown.withRestartPolicy(
              new Services.RestartPolicy(
                  ServiceView.orElse(policy.condition(), RestartCondition.ANY.word()),
                  policy.delay(),
                  Objects.requireNonNullElse(policy.maxAttempts(), 0L),
                  policy.window()));
    }
    boolean process = NAME.equals(task.runtime());
    return shown.with(
        process ? task.containerSpec().withImage(NAME) : task.containerSpec(), "container");
  }
}
