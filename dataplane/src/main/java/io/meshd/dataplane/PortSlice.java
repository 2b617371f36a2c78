package io.meshd.dataplane;

/**
 * The source ports that a node uses to reach tasks with a client's address. A node uses only the
 * slice with its number. So two nodes never reach a task from the same client address and port,
 * without any coordination, and a reply's destination port says which node it belongs to.
 *
 * <p>All ports of 1024-65535 are used: on an overlay nothing else has a client's address. A slice
 * of 504 ports lets a node carry 504 connections at a time from one client to one port of one task;
 * for further ones it uses a stand-in address. 128 nodes have a slice.
 *
 * @param number 0 to {@link #COUNT} - 1
 */
public record PortSlice(int number) {
  public static final int FIRST_PORT = 1024;
  public static final int PORTS = 504;
  public static final int COUNT = (65536 - FIRST_PORT) / PORTS;

  public PortSlice {
    if (!exists(number)) {
      throw new IllegalArgumentException("invalid port slice number " + number);
    }
  }

  /** Whether the node with this number has a slice. */
  public static boolean exists(int number) {
    return number >= 0 && number < COUNT;
  }

  /** The number of the slice that contains the port; -1 below {@link #FIRST_PORT}. */
  public static int numberOf(int port) {
    return port < FIRST_PORT ? -1 : (port - FIRST_PORT) / PORTS;
  }

  public int first() {
    return FIRST_PORT + number * PORTS;
  }

  public int last() {
    return first() + PORTS - 1;
  }
}
