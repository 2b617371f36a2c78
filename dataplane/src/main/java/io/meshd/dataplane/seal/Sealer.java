package io.meshd.dataplane.seal;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.switching.LongTable;
import io.meshd.dataplane.sys.AesGcm;
import io.meshd.dataplane.wire.SealedHeader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Seals frames for other nodes. Used by one thread.
 *
 * <p>No nonce is used twice. A sealer derives a key, with an epoch of 56 random bits, when it first
 * seals for a node on a network, and again when the cluster's key changed, after 2^32 frames, and
 * in every run of the daemon. Frames under a key are numbered from 0. For a node that returns to
 * the tables the numbers continue, because receivers accept only so many epochs of a sender. Two
 * equal epochs would repeat a nonce only with the same cluster key, network and direction.
 */
public final class Sealer implements AutoCloseable {
  /** Frames before a key is replaced: well below what GCM allows (SP 800-38D section 8). */
  private static final long FRAMES_PER_KEY = 1L << 32;

  private static final SecureRandom RANDOM = new SecureRandom();

  private SealTable table = SealTable.EMPTY;
  private Map<Long, Peer> peers = Map.of();

  /** Nodes that are not in the table now, and last used its first key. */
  private Map<Long, Peer> away = Map.of();

  private LongTable<Peer> byNumber = new LongTable<>(peers);

  /** One node on one network. Its key is derived with the first frame. */
  private static final class Peer {
    final int vni;
    final IpAddress vtep;
    @Nullable KeySchedule schedule;

    /** The key that the epoch began with; null before the first epoch. */
    @Nullable KeySchedule epochSchedule;

    @Nullable AesGcm cipher;
    long epoch;
    long number;

    Peer(long number, IpAddress vtep) {
      vni = (int) (number >>> 32);
      this.vtep = vtep;
    }

    void forget() {
      if (cipher != null) {
        cipher.close();
        cipher = null;
      }
    }
  }

  /** Replaces the nodes to seal for, and the key, which is the first of the ring. */
  public void use(SealTable newTable) {
    if (newTable == table) {
      return;
    }
    KeySchedule first = newTable.ring().isEmpty() ? null : newTable.ring().getFirst();
    Map<Long, Peer> known = new HashMap<>(away);
    known.putAll(peers);
    Map<Long, Peer> kept = new HashMap<>();
    newTable
        .peers()
        .forEach(
            (number, vtep) -> {
              Peer old = known.get(number);
              Peer peer = old != null && old.vtep.equals(vtep) ? old : new Peer(number, vtep);
              if (peer.schedule != first) {
                peer.forget();
              }
              peer.schedule = first;
              kept.put(number, peer);
            });
    Map<Long, Peer> gone = new HashMap<>();
    known.forEach(
        (number, peer) -> {
          if (kept.get(number) != peer) {
            peer.forget();
            if (!kept.containsKey(number) && peer.schedule == first) {
              gone.put(number, peer);
            }
          }
        });
    table = newTable;
    peers = kept;
    away = gone;
    byNumber = new LongTable<>(kept);
  }

  /** Whether frames for this node on this network can be sealed. */
  public boolean hasKey(int vni, int vtep) {
    Peer peer = byNumber.get(SealTable.peer(vni, vtep));
    return peer != null && cipher(peer) != null;
  }

  /**
   * Seals a frame in place.
   *
   * @param at where the header of {@link SealedHeader#LENGTH} bytes goes; behind it are the frame
   *     and room for {@link SealedHeader#TAG_LENGTH} bytes
   * @param length bytes of the frame
   * @return the datagram's length, or -1 if there is no key for the node; the frame must not be
   *     sent then
   */
  public int seal(int vni, int vtep, MemorySegment memory, long at, int length) {
    Peer peer = byNumber.get(SealTable.peer(vni, vtep));
    if (peer == null) {
      return -1;
    }
    AesGcm cipher = cipher(peer);
    KeySchedule schedule = peer.schedule;
    if (cipher == null || schedule == null) {
      return -1;
    }
    long number = peer.number++;
    SealedHeader.write(memory, at, vni, schedule.id(), peer.epoch, number);
    long header = memory.address() + at;
    long frame = header + SealedHeader.LENGTH;
    return cipher.seal(number, header, SealedHeader.LENGTH, frame, length)
        ? SealedHeader.LENGTH + length + SealedHeader.TAG_LENGTH
        : -1;
  }

  private @Nullable AesGcm cipher(Peer peer) {
    AesGcm cipher = peer.cipher;
    return cipher != null && peer.number < FRAMES_PER_KEY ? cipher : begin(peer);
  }

  private @Nullable AesGcm begin(Peer peer) {
    KeySchedule schedule = peer.schedule;
    if (schedule == null) {
      return null;
    }
    try {
      AesGcm cipher = peer.cipher == null ? AesGcm.sealing() : peer.cipher;
      boolean continues =
          peer.cipher == null && peer.epochSchedule == schedule && peer.number < FRAMES_PER_KEY;
      if (!continues) {
        peer.epoch = RANDOM.nextLong() & SealedHeader.LARGEST_EPOCH;
        peer.number = 0;
        peer.epochSchedule = schedule;
      }
      cipher.key(schedule.frames(peer.vni, table.self(), peer.vtep, peer.epoch));
      peer.cipher = cipher;
      return cipher;
    } catch (IOException e) {
      return null; // no libcrypto, which AesGcm.missing reports to users
    }
  }

  @Override
  public void close() {
    peers.values().forEach(Peer::forget);
    peers = Map.of();
    away = Map.of();
    byNumber = new LongTable<>(peers);
    table = SealTable.EMPTY;
  }
}
