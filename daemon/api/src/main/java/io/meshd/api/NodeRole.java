package io.meshd.api;

import org.jspecify.annotations.Nullable;

/** A node's role, in its spec and in its certificate (swarmkit ca/certificates.go). */
public enum NodeRole implements ApiEnum {
  WORKER,
  MANAGER;

  private final String word = ApiEnum.super.word();

  @Override
  public String word() {
    return word;
  }

  /** The role's name in a certificate's OU. */
  public String unit() {
    return "swarm-" + word;
  }

  /** Finds a role by its OU; null for any other text. */
  public static @Nullable NodeRole ofUnit(@Nullable String unit) {
    for (NodeRole role : values()) {
      if (role.unit().equals(unit)) {
        return role;
      }
    }
    return null;
  }
}
