package io.meshd.api;

/** The states of a service's last update or rollback. */
public enum UpdateState implements ApiEnum {
  UPDATING,
  PAUSED,
  COMPLETED,
  ROLLBACK_STARTED,
  ROLLBACK_PAUSED,
  ROLLBACK_COMPLETED
}
