package io.meshd.testcluster.docs;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.meshd.packaging.DocPages;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * Types the sessions of the README and of docs/, line by line, and compares the answers.
 *
 * <p>The manual's first page comes first: it begins and ends with nodes that are in no cluster. The
 * README then makes the cluster for the other pages, each of which leaves it as it was.
 */
@DisabledIfSystemProperty(
    named = "meshd.flowCache",
    matches = "true",
    disabledReason = "the pages show traces of nodes with the default settings")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("core")
class DocSessionsTest {
  private static final String FIRST_PAGE = "docs/manual/INSTALLING.md";

  /** The doctor warns of a slow disk, so the nodes have their data in memory. */
  private final Cluster cluster =
      Cluster.up(DocSessionsTest.class, "--nodes", "3", "--bare", "--disk", "1024");

  @AfterAll
  void down() {
    cluster.close();
  }

  @TestFactory
  Stream<DynamicTest> commandsPrintWhatPagesShow() {
    SharedCluster.NODES.forEach(cluster::start);
    DocTerminal terminal = new DocTerminal(cluster, Path.of("/run"));
    List<String> pages = new ArrayList<>(DocPages.all());
    pages.remove(FIRST_PAGE);
    pages.addFirst(FIRST_PAGE);
    return pages.stream()
        .filter(page -> !DocPages.steps(page).isEmpty())
        .map(
            page ->
                dynamicTest(
                    page,
                    () -> {
                      terminal.typeSession(DocPages.steps(page));
                      assertNodesFilesAreNotPublished();
                    }));
  }

  private void assertNodesFilesAreNotPublished() {
    assertFalse(
        cluster.run("client", "curl", "-fsm", "5", "http://10.99.0.1:8080/etc/passwd").ok());
  }
}
