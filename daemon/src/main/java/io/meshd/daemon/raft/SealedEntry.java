package io.meshd.daemon.raft;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.KryoException;
import com.esotericsoftware.kryo.Serializer;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.utils.serializer.Namespace;
import io.meshd.daemon.host.disk.DataKeys;

/**
 * Serialises an entry for a member's own log: the length, then the entry in the format {@link
 * LogFormat#STORAGE}, encrypted with the member's data key. Atomix adds its checksum outside, so
 * that torn writes are found without the key.
 */
final class SealedEntry extends Serializer<RaftLogEntry> {
  private static final String KIND = "log entry";

  private final DataKeys keys;
  private final Namespace plainFormat;

  SealedEntry(DataKeys keys, Namespace plainFormat) {
    super(false, true);
    this.keys = keys;
    this.plainFormat = plainFormat;
  }

  @Override
  public void write(Kryo kryo, Output output, RaftLogEntry entry) {
    byte[] sealed = keys.seal(KIND, plainFormat.serialize(entry));
    output.writeInt(sealed.length);
    output.writeBytes(sealed);
  }

  @Override
  public RaftLogEntry read(Kryo kryo, Input input, Class<RaftLogEntry> type) {
    int length = input.readInt();
    if (length < DataKeys.OVERHEAD_BYTES || length > Namespace.MAX_BUFFER_SIZE) {
      throw new KryoException(
          "invalid length of an encrypted Raft log entry: " + length + " bytes");
    }
    byte[] opened;
    try {
      opened = keys.open(KIND, input.readBytes(length));
    } catch (IllegalArgumentException e) {
      throw new KryoException(e.getMessage(), e);
    }
    return plainFormat.deserialize(opened);
  }
}
