package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts or decrypts messages in place with AES-256-GCM (NIST SP 800-38D), under one key and with
 * tags of 16 bytes. A message's nonce is the key's IV of 12 bytes, its last 8 combined with the
 * message's number by exclusive or, as in TLS 1.3 (RFC 8446 section 5.3).
 *
 * <p>{@link #seal} and {@link #open} allocate nothing. Not thread-safe. {@link #close} frees memory
 * of libcrypto, which the garbage collector does not know.
 */
public final class AesGcm implements AutoCloseable {
  public static final int KEY_LENGTH = 32;
  public static final int IV_LENGTH = 12;
  public static final int TAG_LENGTH = 16;

  private static final ValueLayout.OfLong NETWORK_LONG =
      JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  private static final int NONCE = 0;
  private static final int OUT_LENGTH = 16;
  private static final int KEY = 32;
  private static final int SCRATCH = KEY + KEY_LENGTH;

  private final int encrypt;
  private final MemorySegment scratch = Arena.ofAuto().allocate(SCRATCH, 16);
  private final long nonce = scratch.address() + NONCE;
  private final long outLength = scratch.address() + OUT_LENGTH;
  private long context;
  private long iv;

  private AesGcm(boolean sealing) throws IOException {
    encrypt = sealing ? 1 : 0;
    context = Libcrypto.newContext();
  }

  /** Says what this machine lacks for AES-GCM, in a text for users; null if it lacks nothing. */
  public static @Nullable String missing() {
    return Libcrypto.missing();
  }

  /** Creates a cipher that encrypts, without a key yet; throws if libcrypto is missing. */
  public static AesGcm sealing() throws IOException {
    return new AesGcm(true);
  }

  /** Creates a cipher that decrypts, without a key yet; throws if libcrypto is missing. */
  public static AesGcm opening() throws IOException {
    return new AesGcm(false);
  }

  /**
   * Sets the key of the messages that follow.
   *
   * @param material 32 bytes of key and 12 of IV, which are copied
   */
  public void key(byte[] material) {
    if (material.length != KEY_LENGTH + IV_LENGTH) {
      throw new IllegalArgumentException("key and IV must be 44 bytes, not " + material.length);
    }
    MemorySegment.copy(material, 0, scratch, JAVA_BYTE, KEY, KEY_LENGTH);
    MemorySegment.copy(material, KEY_LENGTH, scratch, JAVA_BYTE, NONCE, IV_LENGTH);
    iv = scratch.get(NETWORK_LONG, NONCE + Integer.BYTES);
    int keyed = Libcrypto.key(context(), scratch.address() + KEY, encrypt);
    scratch.asSlice(KEY, KEY_LENGTH).fill((byte) 0);
    if (keyed != 1) {
      throw new IllegalStateException("libcrypto rejected the AES-256-GCM key");
    }
  }

  /**
   * Encrypts a message in place and writes the tag behind it.
   *
   * @param number the message's number, never the same twice under one key
   * @param aad address of data that is authenticated but not encrypted
   * @param data address of {@code length} bytes, with room for {@link #TAG_LENGTH} more behind
   * @return false only if libcrypto fails; the data must not be used then
   */
  public boolean seal(long number, long aad, int aadLength, long data, int length) {
    long ctx = context();
    scratch.set(NETWORK_LONG, NONCE + Integer.BYTES, iv ^ number);
    return Libcrypto.begin(ctx, nonce) == 1
        && Libcrypto.update(ctx, 0, outLength, aad, aadLength) == 1
        && Libcrypto.update(ctx, data, outLength, data, length) == 1
        && Libcrypto.end(ctx, data + length, outLength) == 1
        && Libcrypto.control(ctx, Libcrypto.CTRL_AEAD_GET_TAG, TAG_LENGTH, data + length) == 1;
  }

  /**
   * Decrypts a message in place.
   *
   * @param data address of {@code length} bytes and the tag behind them
   * @return whether the tag is right; if not, the data must not be used
   */
  public boolean open(long number, long aad, int aadLength, long data, int length) {
    long ctx = context();
    scratch.set(NETWORK_LONG, NONCE + Integer.BYTES, iv ^ number);
    return Libcrypto.begin(ctx, nonce) == 1
        && Libcrypto.update(ctx, 0, outLength, aad, aadLength) == 1
        && Libcrypto.update(ctx, data, outLength, data, length) == 1
        && Libcrypto.control(ctx, Libcrypto.CTRL_AEAD_SET_TAG, TAG_LENGTH, data + length) == 1
        && Libcrypto.end(ctx, data + length, outLength) == 1;
  }

  private long context() {
    if (context == 0) {
      throw new IllegalStateException("closed");
    }
    return context;
  }

  @Override
  public void close() {
    if (context != 0) {
      Libcrypto.freeContext(context);
      context = 0;
    }
  }
}
