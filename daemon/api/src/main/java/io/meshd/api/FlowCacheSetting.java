package io.meshd.api;

/** The names of the {@code flow-cache} setting in the API. */
public final class FlowCacheSetting {
  /** meshd's own field of the swarm's spec. A response has it only with {@link #KERNEL}. */
  public static final String FIELD = "FlowCache";

  public static final String KERNEL = "kernel";
  public static final String OFF = "off";

  /** The engine label with the value that a node's daemon runs with. */
  public static final String LABEL = "meshd.flow-cache";

  /** Follows the label's value if the node's own configuration has chosen it. */
  public static final String OWN = ",own";

  private FlowCacheSetting() {}

  public static String word(boolean kernel) {
    return kernel ? KERNEL : OFF;
  }
}
