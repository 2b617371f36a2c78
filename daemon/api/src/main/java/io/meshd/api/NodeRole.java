package io.meshd.api;

import org.jspecify.annotations.Nullable;

/** The role in a node's certificate, its permissions (swarmkit ca/certificates.go). */
public enum NodeRole {
  WORKER("worker"),
  MANAGER("manager");

  private final String word;

  NodeRole(String word) {
    this.word = word;
  }

  /** The role's name in the API. */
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
