package io.meshd.testcluster.matrix;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the cells of {@link FailureTable}: all with {@code -Dmeshd.long=true}, otherwise a short
 * form of a few. They share a cluster for as long as it heals.
 *
 * <ul>
 *   <li>{@code -Dmeshd.matrix.cells=REGEX} runs the cells that match, such as {@code disk-.*}.
 *   <li>{@code -Dmeshd.matrix.results=FILE} appends the reports, and skips cells that passed there.
 *   <li>{@code -Dmeshd.matrix.release=VERSION} tests a released version.
 * </ul>
 */
@Isolated("beside other clusters, starved nodes show faults that their cell does not have")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FailureMatrixTest {
  private static final String SELECTED =
      System.getProperty("meshd.matrix.cells", Boolean.getBoolean("meshd.long") ? ".*" : "");
  private static final String RESULTS = System.getProperty("meshd.matrix.results", "");
  private static final String FIRST_TIER = "disk-hung/worker|stalled/worker";

  /** How long a fault lasts in the short form: until gossip declares a node dead. */
  private static final int SHORT_SECONDS = 6;

  private @Nullable MatrixCluster cluster;
  private int clusters;

  static Stream<Row.Cell> cells() {
    return FailureTable.rows()
        .flatMap(Row::cells)
        .filter(cell -> cell.toString().matches(SELECTED.isEmpty() ? FIRST_TIER : SELECTED));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("cells")
  void faultHasOnlyTheEffectsOfItsRow(Row.Cell cell) throws IOException {
    assumeTrue(Files.exists(Path.of("/dev/loop-control")), "the nodes' disks need loop devices");
    if (!RESULTS.isEmpty() && CellReport.passedEarlier(cell, Path.of(RESULTS))) {
      return;
    }
    MatrixCluster nodes = clusterWith(cell.row().equipment);
    CellReport report = new CellReport(cell);
    report.note("logs: target/logs/" + clusterName());
    if (!report.attempt("the cell ended early", () -> run(nodes, cell, report))) {
      down();
    }
    System.out.println(report);
    if (!RESULTS.isEmpty()) {
      report.appendTo(Path.of(RESULTS));
    }
    assertTrue(report.passed(), report::toString);
  }

  private static void run(MatrixCluster nodes, Row.Cell cell, CellReport report)
      throws IOException, InterruptedException {
    FloatingRun.Outcome floating = cell.row().floating;
    if (floating != null) {
      new FloatingRun(nodes, cell, floating, report).run();
    } else {
      int seconds = SELECTED.isEmpty() ? SHORT_SECONDS : cell.row().seconds;
      new CellRun(nodes, cell, report).run(seconds);
    }
  }

  private MatrixCluster clusterWith(MatrixCluster.Equipment equipment) {
    if (cluster == null || cluster.equipment() != equipment) {
      down();
      clusters++;
      cluster = new MatrixCluster(clusterName(), equipment);
    }
    return cluster;
  }

  private String clusterName() {
    return "FailureMatrixTest" + (clusters == 1 ? "" : "-" + clusters);
  }

  @AfterAll
  void down() {
    MatrixCluster old = cluster;
    cluster = null;
    if (old != null) {
      old.close();
    }
  }
}
