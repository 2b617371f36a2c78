package io.meshd.api;

/** How close a disk is to being full, the best level first. */
public enum DiskLevel implements ApiEnum {
  OK,
  LOW,
  FULL;

  /** Engine label with the level of a node's fullest disk. It is absent for {@link #OK}. */
  public static final String LABEL = "meshd.disk";
}
