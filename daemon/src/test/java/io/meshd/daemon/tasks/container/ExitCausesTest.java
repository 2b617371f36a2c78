package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExitCausesTest {
  @ParameterizedTest
  @CsvSource({"SIGQUIT, 3", "term, 15", "28, 28", "SIGSYS, 31", "SIGRTMIN+3, 37", "RTMAX, 64"})
  void stopSignalHasOneNumber(String name, int number) {
    assertEquals(
        List.of(number),
        IntStream.rangeClosed(1, 64).filter(one -> ExitCauses.isNamed(one, name)).boxed().toList());
  }
}
