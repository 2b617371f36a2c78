package io.meshd.api;

/** After which exits a task is replaced. A missing or empty condition means {@link #ANY}. */
public enum RestartCondition implements ApiEnum {
  NONE,
  ON_FAILURE,
  ANY;

  @Override
  public String word() {
    return ApiEnum.super.word().replace('_', '-');
  }
}
