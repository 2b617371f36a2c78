package io.meshd.daemon.rest.move;

import io.meshd.daemon.tasks.engine.VolumeArchive;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A volume on its way between two nodes: its archive in chunks, each after its length in four
 * bytes, then an empty chunk, and then a line with the {@link Result}. Spaces before that line show
 * that the source is still computing its checksum.
 */
final class ArchiveStream {
  private static final int CHUNK = 256 << 10;
  private static final Duration KEEP_ALIVE = Duration.ofSeconds(2);

  private ArchiveStream() {}

  record Result(@Nullable String sum, @Nullable String error) {}

  /** Takes the chunks of an archive. */
  @FunctionalInterface
  interface Sink {
    void write(byte[] chunk, int length) throws IOException, InterruptedException;
  }

  static void send(VolumeArchive archive, String volume, Path runDir, OutputStream out)
      throws IOException, InterruptedException {
    boolean ended = false;
    try {
      archive.open(volume, false, runDir);
      byte[] chunk = new byte[Integer.BYTES + CHUNK];
      while (!ended) {
        int count = archive.read(chunk, Integer.BYTES, CHUNK);
        out.write(ByteBuffer.wrap(chunk).putInt(count).array(), 0, Integer.BYTES + count);
        ended = count == 0;
      }
      String sum;
      while ((sum = archive.sum(KEEP_ALIVE)) == null) {
        out.write(' ');
      }
      ReportLines.write(out, new Result(sum, null));
    } catch (IOException | RuntimeException e) {
      if (!ended) {
        out.write(new byte[Integer.BYTES]);
      }
      ReportLines.write(out, new Result(null, e.getMessage()));
    }
  }

  static void readArchive(InputStream in, Sink sink) throws IOException, InterruptedException {
    DataInputStream data = new DataInputStream(in);
    byte[] chunk = new byte[CHUNK];
    for (int length = data.readInt(); length != 0; length = data.readInt()) {
      if (length < 0 || length > CHUNK) {
        throw new IOException("the source's response is invalid");
      }
      data.readFully(chunk, 0, length);
      sink.write(chunk, length);
    }
  }

  /** Returns the source's checksum, or throws its error. */
  static String readSum(InputStream in) throws IOException {
    Result result = ReportLines.read(in, Result.class);
    if (result.sum() == null) {
      throw new IOException("the source cannot read it: " + result.error());
    }
    return result.sum();
  }
}
