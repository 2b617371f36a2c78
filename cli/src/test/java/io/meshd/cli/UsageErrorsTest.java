package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Wrong command lines end with Docker's error and exit code 125 and send no request. */
final class UsageErrorsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "network create|meshctl: 'meshctl network create' requires 1 argument",
        "network ls x|meshctl: 'meshctl network ls' accepts no arguments",
        "doctor x|meshctl: 'meshctl doctor' accepts no arguments",
        "doctor --every|unknown flag: --every",
        "service ps|meshctl: 'meshctl service ps' requires at least 1 argument",
        "exec x|meshctl: 'meshctl exec' requires at least 2 arguments",
        "node ls -z|unknown shorthand flag: 'z' in -z",
        "node ls --foo|unknown flag: --foo",
        "--foo ps|unknown flag: --foo",
        "foo|meshctl: unknown command: meshctl foo",
        "network foo|meshctl: unknown command: meshctl network foo",
        "ps -s|flag -s is not supported by meshd",
        "ps --size|flag --size is not supported by meshd",
        "ps -n x|invalid argument \"x\" for \"-n, --last\" flag: strconv.ParseInt: parsing \"x\":"
            + " invalid syntax",
        "network disconnect -f a b|flag -f is not supported by meshd",
        "service create --name|flag needs an argument: --name",
        "service create -p|flag needs an argument: 'p' in -p",
        "secret create -d vault a|flag -d is not supported by meshd: omit it and pass the secret's"
            + " content in a file, or use - to read it from STDIN",
        "service create --isolation a b|flag --isolation is not supported by meshd",
        "service create --replicas x a|invalid argument \"x\" for \"--replicas\" flag:"
            + " strconv.ParseUint: parsing \"x\": invalid syntax",
        "service create --detach=foo x|invalid argument \"foo\" for \"-d, --detach\" flag:"
            + " strconv.ParseBool: parsing \"foo\": invalid syntax",
        "service create --update-delay 5 img|invalid argument \"5\" for \"--update-delay\" flag:"
            + " time: missing unit in duration \"5\"",
        "service create -p 80:x img|invalid argument \"80:x\" for \"-p, --publish\" flag: invalid"
            + " containerPort: x",
        "service create -p 70000:80 img|invalid argument \"70000:80\" for \"-p, --publish\" flag:"
            + " invalid hostPort: 70000",
        "service create -e =x img|invalid argument \"=x\" for \"-e, --env\" flag: invalid"
            + " environment variable: =x",
        "service ls --filter foo|invalid argument \"foo\" for \"-f, --filter\" flag: bad format of"
            + " filter (expected name=value)",
        "service publish 8080:|invalid port \"8080:\": no port specified: 8080:<empty>",
        "service scale a|invalid scale specifier 'a'.",
      })
  void reportsErrorInDockersWords(String line, String words) throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      Run run = Run.of(daemon.host(), line.split(" "));
      assertEquals(words, run.err().lines().findFirst().orElse(""));
      assertEquals("", run.out());
      assertEquals(125, run.code());
      assertTrue(daemon.requests().isEmpty());
    }
  }

  @Test
  void printsUsageAfterError() {
    Run run = Run.of("unix:///nowhere", "network", "create");
    assertEquals(
        """
        meshctl: 'meshctl network create' requires 1 argument

        Usage:  meshctl network create [OPTIONS] NETWORK

        Run 'meshctl network create --help' for more information
        """,
        run.err());
  }

  @Test
  void printsAlternativeToUnknownCommand() {
    assertEquals(
        """
        meshctl: unknown command: meshctl inspect

        Run 'meshctl --help' for more information

        Use the docker client for this command: DOCKER_HOST=unix:///nowhere docker inspect
        """,
        Run.of("unix:///nowhere", "inspect", "web").err());
    assertEquals(
        """
        meshctl: unknown command: meshctl network rename

        Usage:  meshctl network

        Run 'meshctl network --help' for more information
        """,
        Run.of("unix:///nowhere", "network", "rename").err());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "service create --mode foo img|Unknown mode: foo, only replicated and global supported",
        "service create --replicas 2 --mode global a|replicas can only be used with replicated or"
            + " replicated-job mode",
        "service scale a=x|a: invalid replicas value x: strconv.ParseUint: parsing \"x\": invalid"
            + " syntax",
        "swarm join-token foo|unknown role foo",
        "swarm init --availability x|invalid availability \"x\", only active, pause and drain are"
            + " supported",
        "network create --subnet 10/8 x|invalid CIDR address: 10/8",
        "network create --gateway 10.0.0.1 x|every ip-range or gateway must have a corresponding"
            + " subnet",
        "network create --subnet 10.0.0.0/24 --gateway 10.0.1.1 x|no matching subnet for gateway"
            + " 10.0.1.1",
        "endpoint attach --network n|exactly one of --netns and --pid is required",
      })
  void refusesInvalidValues(String line, String words) throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      Run run = Run.of(daemon.host(), line.split(" "));
      assertEquals(words + "\n", run.err());
      assertEquals(1, run.code());
      assertTrue(daemon.requests().isEmpty());
    }
  }

  @Test
  void reportsAbsentDaemon(@TempDir Path folder) throws IOException {
    String host = "unix://" + folder.resolve("none.sock");
    String sentence =
        "Cannot connect to the meshd daemon at " + host + ". Is the meshd daemon running?\n";
    assertEquals(new Run("", sentence, 1), Run.of(host, "service", "ls"));
    Files.createFile(folder.resolve("none.sock"));
    assertEquals(new Run("", sentence, 1), Run.of(host, "service", "ls"));
  }

  @Test
  void hostFlagOverridesEnvironment() {
    Run run = Run.of("unix:///a", "-H", "unix:///b", "node", "ls");
    assertEquals(
        "Cannot connect to the meshd daemon at unix:///b. Is the meshd daemon running?\n",
        run.err());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "servcie ls|meshctl service",
        "node drian n1|meshctl node drain",
        "logs web|meshctl service logs",
        "deploy|meshctl stack deploy",
        "service create --replica 2 x|--replicas"
      })
  void suggestsWhatWasMeant(String typed, String meant) {
    String error = Run.of("unix:///nowhere", typed.split(" ", -1)).err();

    assertTrue(error.replace("'", "").contains("Did you mean " + meant + "?"), error);
  }
}
