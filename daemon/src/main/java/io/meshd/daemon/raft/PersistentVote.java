package io.meshd.daemon.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Stores this member's last vote and the last entry that it acknowledged to a leader, with their
 * terms, in the file {@code promises}. Atomix forgets a vote when it learns of a leader, and does
 * not notice when the end of its log is missing.
 *
 * <p>Two records of 112 bytes are written in turn, so that a torn write leaves the other intact:
 *
 * <pre>
 *  0          8       16      24      32          96        104
 *  +----------+-------+-------+-------+-----------+---------+--------+
 *  | sequence | index | term  | term  | candidate | unused  | CRC32C |
 *  |          | of the last   | of the| length,   |         |        |
 *  |          | acknowledged  | vote  | US-ASCII  |         |        |
 *  +----------+-------+-------+-------+-----------+---------+--------+
 * </pre>
 *
 * A vote is forced to disk before it is given. The index of an acknowledged entry survives a crash
 * of the process at once, and a crash of the machine after {@value SlotFile#FORCE_MILLIS} ms; the
 * entry itself is on disk already.
 */
final class PersistentVote implements AutoCloseable {
  private static final int SLOT_BYTES = 112;
  private static final int CANDIDATE_OFFSET = 32;
  private static final int CANDIDATE_BYTES = 64;
  private static final int CHECKSUM_OFFSET = 104;

  private final SlotFile file;
  private long sequence;
  private long index;
  private long term;
  private long voteTerm;
  private String candidate = "";

  private PersistentVote(FileChannel channel) throws IOException {
    this.file = new SlotFile(channel, SLOT_BYTES, "this manager's votes and acknowledgements");
    for (int i = 0; i < 2; i++) {
      ByteBuffer in = file.read(i);
      if (!in.hasRemaining()
          && in.getLong(CHECKSUM_OFFSET) == checksum(in)
          && Byte.toUnsignedInt(in.get(CANDIDATE_OFFSET)) < CANDIDATE_BYTES
          && in.getLong(0) > sequence) {
        sequence = in.getLong(0);
        index = in.getLong(8);
        term = in.getLong(16);
        voteTerm = in.getLong(24);
        byte[] name = new byte[in.get(CANDIDATE_OFFSET)];
        in.get(CANDIDATE_OFFSET + 1, name);
        candidate = new String(name, StandardCharsets.US_ASCII);
      }
    }
  }

  /**
   * @throws DamagedLogException when the file exists and both records are damaged
   */
  static PersistentVote open(Path folder) throws IOException {
    Path file = folder.resolve("promises");
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    PersistentVote vote = new PersistentVote(channel);
    if (vote.sequence == 0 && channel.size() >= SLOT_BYTES) {
      channel.close();
      throw new DamagedLogException("this manager's record of votes, " + file + ", is corrupt");
    }
    return vote;
  }

  /** Index of the last entry acknowledged to a leader, or 0. */
  synchronized long index() {
    return index;
  }

  /** Term of that entry. */
  synchronized long term() {
    return term;
  }

  /** The highest term in which this member has voted or acknowledged an entry. */
  synchronized long highestTerm() {
    return Math.max(term, voteTerm);
  }

  /** Forces the record to the disk now. */
  synchronized void force() throws IOException {
    file.force();
  }

  /** Records an acknowledgement before it is sent. A later leader may lower the index. */
  synchronized void acknowledge(long lastIndex, long lastTerm) throws IOException {
    if (file.closed() || (lastIndex == index && lastTerm == term)) {
      return;
    }
    index = lastIndex;
    term = lastTerm;
    write();
    file.forceSoon();
  }

  /** Records a vote on disk; false if another candidate already has the vote of this term. */
  synchronized boolean vote(long inTerm, String to) throws IOException {
    if (file.closed() || inTerm < voteTerm) {
      return false;
    }
    if (inTerm == voteTerm) {
      return to.equals(candidate);
    }
    voteTerm = inTerm;
    candidate = to;
    write();
    file.force();
    return true;
  }

  private void write() throws IOException {
    byte[] name =
        Arrays.copyOf(
            candidate.getBytes(StandardCharsets.US_ASCII),
            Math.min(candidate.length(), CANDIDATE_BYTES - 1));
    sequence++;
    ByteBuffer out =
        ByteBuffer.allocate(SLOT_BYTES)
            .putLong(0, sequence)
            .putLong(8, index)
            .putLong(16, term)
            .putLong(24, voteTerm)
            .put(CANDIDATE_OFFSET, (byte) name.length)
            .put(CANDIDATE_OFFSET + 1, name);
    out.putLong(CHECKSUM_OFFSET, checksum(out));
    file.write(sequence % 2, out);
  }

  @Override
  public synchronized void close() throws IOException {
    file.close();
  }

  private static long checksum(ByteBuffer slot) {
    CRC32C crc = new CRC32C();
    crc.update(slot.slice(0, CHECKSUM_OFFSET));
    return crc.getValue();
  }
}
