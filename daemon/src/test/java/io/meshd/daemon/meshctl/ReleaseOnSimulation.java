package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;

/** Base of tests of a stack's successive releases. */
abstract class ReleaseOnSimulation extends ComposeOnSimulation {
  static final String WEB = "web: {Script: %s, Mode: {Replicated: {Replicas: %d}}}";
  static final String RELEASE =
      """
      migrate: {Script: %s, Labels: {io.meshd.wait-for: db}, Mode: {ReplicatedJob: {}}, TaskTemplate: {RestartPolicy: {Condition: none}}}
      api: {Script: %s, Labels: {io.meshd.wait-for: migrate}}
      web: {Script: %2$s}
      db: {Script: %s}
      """;

  void givenTwoVersions() {
    givenStack(WEB.formatted("v1", 1));
    givenStack(WEB.formatted("v2", 1));
  }

  /** Leaves a migration of a minute running, with web updated and api held back. */
  List<String> givenInterruptedDeploy() {
    givenStack(RELEASE.formatted("run=1s", "v1", "v1"));
    deploy(RELEASE.formatted("run=60s", "v2", "v1"), "--timeout 10s").assertFails("held back");
    assertEquals(1, running("s_migrate").size());
    return running("s_migrate");
  }
}
