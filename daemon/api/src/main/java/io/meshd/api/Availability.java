package io.meshd.api;

/** Whether a node gets new tasks (active), only keeps its own (pause), or loses them (drain). */
public enum Availability implements ApiEnum {
  ACTIVE,
  PAUSE,
  DRAIN;

  /** Cached, because the scheduler compares it for every node and task. */
  private final String word = ApiEnum.super.word();

  @Override
  public String word() {
    return word;
  }
}
