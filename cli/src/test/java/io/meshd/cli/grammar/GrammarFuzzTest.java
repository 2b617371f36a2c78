package io.meshd.cli.grammar;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The values of meshctl's flags, command lines, and files of variables. */
class GrammarFuzzTest {
  private static final List<Class<?>> TYPES =
      List.of(
          Long.class,
          Integer.class,
          Double.class,
          GoDuration.class,
          PublishSpec.class,
          NetworkSpec.class,
          FilterSpec.class,
          EnvSpec.class,
          KeyValue.class,
          PayloadSpec.class,
          PlacementPreference.class,
          MountSpec.class,
          HostSpec.class,
          IpSpec.class,
          DomainSpec.class,
          UlimitSpec.class);

  private final CommandSpec command =
      new CommandLine(new FlagGrammarTest.Sample()).getCommandSpec();

  static Stream<String> seeds() {
    return Stream.of(
        "12",
        "-1h2m3.5s",
        "2026-01-02T15:04:05.9+01:00",
        "[::1]:8080-8081:80-81/udp",
        "published=80,target=8,protocol=tcp,mode=host",
        "name=net,alias=a,\"driver-opt=a=\"\"b\"",
        "source=key,target=/k,uid=1,gid=1,mode=0400",
        "type=volume,src=a,dst=/a,ro,volume-label=a=b,volume-opt=o=bind",
        "type=tmpfs,target=/a,tmpfs-size=1g,tmpfs-mode=1777",
        "spread=node.labels.zone",
        "db.example:fd00::1",
        "nofile=1024:4096",
        "# comment\nA=1\n B\n",
        "-dq -p=80 --name 'a b' --detach=false \"c\\\"\" -- -d");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void parsesOrRefuses(String text, @TempDir Path directory) throws IOException {
    String argument = text.replace("\0", ""); // the kernel passes no such byte
    for (Class<?> type : TYPES) {
      Object value;
      try {
        value = ValueParser.convert(type, argument);
      } catch (IllegalArgumentException refused) {
        assertEquals(IllegalArgumentException.class, refused.getClass(), refused::toString);
        continue;
      }
      if (value instanceof GoDuration || value instanceof Number) {
        assertEquals(value, ValueParser.convert(type, value.toString()));
      }
    }
    Path file = Files.writeString(directory.resolve("env"), text);
    succeedsOrFails(() -> EnvSpec.readFile(file.toString()));
    succeedsOrFails(() -> TimeSpec.seconds(text, Instant.EPOCH));
    succeedsOrFails(() -> canonical(ShellWords.split(text)));
  }

  private static void succeedsOrFails(Supplier<Object> parser) {
    try {
      assertNotNull(parser.get());
    } catch (Failure refused) {
      assertNotNull(refused.getMessage());
    }
  }

  private List<String> canonical(List<String> words) {
    try {
      return new FlagGrammar(command, true, Set.of("m")).canonical(words);
    } catch (FlagGrammar.Misuse refused) {
      return List.of();
    }
  }
}
