package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.meshd.api.Json;
import io.meshd.api.SourceKind;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/** How a node notices that a slot's bind source has vanished. It needs no Engine for that. */
class UsedSourcesTest {
  /** The indexes of the mounts that the slot writes to. */
  private List<Integer> written = List.of(0);

  private final HeldSlots database =
      new HeldSlots() {
        @Override
        public Writer writer(String taskId) {
          return new Writer(new Slot("s1", 1, "2027-01-01T00:00:00Z"), written);
        }

        @Override
        public String nameIfHere(Slot slot) {
          return "db.1";
        }

        @Override
        public String nodeName() {
          return "n2";
        }
      };

  @TempDir Path folder;

  @Test
  void mountPointWithoutItsDiskIsALoss() throws IOException {
    Source source = recorded(Files.createDirectory(folder.resolve("disk")));

    // The record now says that the directory was on a mount below its present one.
    Path file = folder.resolve("used-sources");
    Files.writeString(
        file, Files.readString(file).replaceFirst("(\"mountDepth\":) ?\\d+", "$1 99"));

    assertLoss(source, "was on a disk that is no longer mounted");
  }

  /** The Engine creates a directory for a missing bind source. */
  @Test
  void directoryInPlaceOfAFileIsALoss() throws IOException {
    Path path = Files.createFile(folder.resolve("db.sqlite"));
    Source source = recorded(path);

    Files.delete(path);
    Files.createDirectory(path);

    assertLoss(source, "no longer exists");
  }

  @Test
  void corruptRecordRefusesAMissingSourceUntilItIsDeleted() throws IOException {
    DesiredTask task =
        Json.MAPPER.readValue(
            """
            {"id": "t1", "name": "db.1.t1", "serviceId": "s1", "container": {"labels": {}, "networks": [],
             "spec": {"ContainerSpec": {"Mounts": [{"Type": "bind", "Source": "/nonexistent/db"}]}}}}
            """,
            DesiredTask.class);
    Files.writeString(folder.resolve("used-sources"), "{");

    assertThrows(RefusedException.class, () -> sources().requirePresent(task));

    Files.delete(folder.resolve("used-sources.unreadable"));
    sources().requirePresent(task);
  }

  @Test
  void taskThatMountsTheDiskItselfStartsWithoutIt(@TempDir(factory = InTarget.class) Path disk)
      throws IOException {
    var _ = recorded(disk);
    Path file = folder.resolve("used-sources");
    Files.writeString(
        file, Files.readString(file).replaceFirst("(\"mountDepth\":) ?\\d+", "$1 99"));

    assertThrows(RefusedException.class, () -> sources().requirePresent(binding(disk, "rprivate")));
    sources().requirePresent(binding(disk, "rshared"));
  }

  @Test
  void acceptedSourceThatWasMissingIsProtectedOnceAReaderHasStarted(
      @TempDir(factory = InTarget.class) Path disk) throws IOException {
    Path path = disk.resolve("pages");
    Source source = new Source(null, path.toString(), null);
    sources().accept("s1", 1, List.of(source));
    assertNull(sources().findLoss(source));

    Files.createDirectory(path);
    written = List.of();
    assertTrue(sources().record(binding(path, "rprivate"), List.of(SourceKind.DIRECTORY.word())));
    Files.delete(path);

    assertLoss(source, "no longer exists");
  }

  /** Sources in /tmp are not protected. */
  static class InTarget implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      Path target = Files.createDirectories(Path.of("target").toAbsolutePath());
      return Files.createTempDirectory(target, "disk");
    }
  }

  private static DesiredTask binding(Path source, String propagation) throws IOException {
    assumeFalse(source.startsWith("/tmp") || source.startsWith("/var/tmp"), "a temporary checkout");
    return Json.MAPPER.readValue(
        """
        {"id": "t1", "name": "db.1.t1", "serviceId": "s1", "container": {"labels": {}, "networks": [],
         "spec": {"ContainerSpec": {"Mounts":
           [{"Type": "bind", "Source": "%s", "BindOptions": {"Propagation": "%s"}}]}}}}
        """
            .formatted(source, propagation),
        DesiredTask.class);
  }

  private Source recorded(Path path) throws IOException {
    Source source = new Source(null, path.toString(), null);
    sources().accept("s1", 1, List.of(source));
    assertNull(sources().findLoss(source));
    return source;
  }

  private void assertLoss(Source source, String text) throws IOException {
    String loss = String.valueOf(sources().findLoss(source));
    assertTrue(loss.contains(text), loss);
  }

  private UsedSources sources() {
    Engine absent = new Engine(folder.resolve("engine"), folder.resolve("own"));
    return new UsedSources(folder, absent, database);
  }
}
