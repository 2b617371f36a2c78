package io.meshd.daemon.tasks.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The archive that the source of a move sends. */
@Tag("network-input")
class CheckedArchiveFuzzTest {
  static Stream<byte[]> seeds() {
    return Stream.of(CheckedArchiveTest.archive(), new byte[1024]);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void sumsOrRefusesWhateverTheSizeOfReads(byte[] input) throws IOException {
    CheckedArchive.Sum sum;
    try {
      sum = CheckedArchiveTest.sum(input, 1 << 16);
    } catch (IOException refused) {
      return;
    }
    assertEquals(sum, CheckedArchiveTest.sum(input, 7));
  }
}
