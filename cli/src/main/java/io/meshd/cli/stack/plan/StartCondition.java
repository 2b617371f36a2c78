package io.meshd.cli.stack.plan;

/**
 * What a service needs of one that it waits for.
 *
 * @param required whether it is held back if that service fails
 * @param onlyStart whether that service's health does not matter
 */
public record StartCondition(boolean required, boolean onlyStart) {
  public boolean needsReadiness() {
    return required && !onlyStart;
  }
}
