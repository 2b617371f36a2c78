package io.meshd.dataplane.vxlan;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;

/**
 * Records to which VTEPs frames were sent, so that idle paths get fewer probes. Senders set a byte
 * that the last 16 bits of the VTEP's key select, and the prober clears it. VTEPs with the same
 * bits share a mark, which only costs probes.
 *
 * @param memory {@link #BYTES} long; BPF programs may write it too
 */
public record TrafficMarks(MemorySegment memory) {
  public static final int BYTES = 1 << Short.SIZE;

  public void mark(int vtep) {
    if (!isMarked(vtep)) { // a write invalidates the caches of other CPUs
      memory.set(JAVA_BYTE, vtep & (BYTES - 1), (byte) 1);
    }
  }

  public boolean isMarked(int vtep) {
    return memory.get(JAVA_BYTE, vtep & (BYTES - 1)) != 0;
  }

  public void clear(int vtep) {
    memory.set(JAVA_BYTE, vtep & (BYTES - 1), (byte) 0);
  }
}
