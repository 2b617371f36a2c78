package io.meshd.daemon.node;

import static org.junit.jupiter.api.Assertions.assertNull;

import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

final class HeapTrimmerTest {
  @Test
  void collectsOldGarbageLongBeforeTheHeapIsFull() {
    WeakReference<byte[]> garbage = oldArray();
    new HeapTrimmer().check();
    assertNull(garbage.get());
  }

  private static WeakReference<byte[]> oldArray() {
    byte[] array = new byte[150 << 20];
    WeakReference<byte[]> reference = new WeakReference<>(array);
    try {
      System.gc();
    } finally {
      Reference.reachabilityFence(array);
    }
    return reference;
  }
}
