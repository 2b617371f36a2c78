package io.meshd.daemon.tasks.container;

import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** The settings of a node that has turned the image cleanup and the log limit off. */
final class NoDiskSavers {
  private NoDiskSavers() {}

  static DiskSavers of(Engine engine, Path directory) {
    return of(engine, directory, () -> false);
  }

  static DiskSavers of(Engine engine, Path directory, BooleanSupplier diskFull) {
    ImageCleanup.Settings off = new ImageCleanup.Settings(null, Duration.ofHours(1));
    try {
      return new DiskSavers(
          new ImageCleanup(engine, directory.resolve("pulled-images.json"), off), false, diskFull);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
