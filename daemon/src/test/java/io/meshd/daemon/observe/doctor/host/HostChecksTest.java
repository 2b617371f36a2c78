package io.meshd.daemon.observe.doctor.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Result;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.linux.DescriptorLimit;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.OnlyFinding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How checks judge measurements that a test cannot produce on the machine. */
class HostChecksTest {
  private final Notes notes = new Notes("n1", "check");

  @ParameterizedTest
  @CsvSource({
    "6.1.0-13-amd64, OK",
    "6.18.44, OK",
    "7.0, WARNING",
    "7.0.12-1, WARNING",
    "7.1.4, WARNING",
    "7.1.5, OK",
    "7.2.0-rc1, OK",
    "17.0.1, OK",
    "strange, OK",
  })
  void warnsOfKernelsThatCorruptDatagramBatches(String release, Result result) {
    new KernelCheck(release).run(notes);
    assertEquals(result, OnlyFinding.of(notes).result());
  }

  @ParameterizedTest
  @CsvSource({"1024, 100, WARNING", "20000, 100, OK", "20000, 19000, ERROR"})
  void judgesDescriptorLimitAndUse(long limit, long open, Result result) {
    DescriptorCheck.judge(limit, open, notes);
    assertEquals(result, OnlyFinding.of(notes).result());
  }

  @Test
  void listsCorruptFilesThatWereSetAside(@TempDir Path data) throws IOException {
    Path bridges = Files.createFile(data.resolve("bridges.json"));
    Path task = Files.createDirectories(data.resolve("tasks/t1"));
    CorruptFileFindings.report(data, notes);
    assertEquals(List.of(), notes.findings());

    DurableFiles.setAside(bridges, bridges);
    DurableFiles.setAside(Files.createFile(task.resolve("task.json")), task);
    CorruptFileFindings.report(data, notes);
    assertEquals(Result.NOTE, OnlyFinding.of(notes).result());
    assertTrue(
        OnlyFinding.of(notes).text().endsWith(": bridges.json.corrupt, tasks/t1.corrupt"),
        OnlyFinding.of(notes).text());
  }

  @Test
  void readsLimitOfThisProcess() throws IOException {
    assertTrue(DescriptorLimit.read(Files.readString(Path.of("/proc/self/limits"))) > 100);
    assertEquals(
        Long.MAX_VALUE,
        DescriptorLimit.read("Max open files            unlimited            unlimited   files"));
  }
}
