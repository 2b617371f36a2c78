package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.Nullable;

/**
 * The calls by which the deploys and rollbacks of a stack are ordered. Each gets a {@link #TICKET}
 * when it starts, calls {@link #BEGIN} before its first write, and sends the {@link #HEADER} from
 * then on. The leader refuses every call whose ticket is below the highest that has begun. So
 * nothing is locked, and a client that dies blocks nobody.
 */
public final class Deploys {
  /** {@code GET} with {@code stack}: a {@link Ticket}. */
  public static final String TICKET = Paths.DEPLOYS + "/ticket";

  /** {@code POST} without a body. */
  public static final String BEGIN = Paths.DEPLOYS + "/begin";

  /** {@code POST} of a {@link Release}, with the parameter {@code deploy}: an {@link Id}. */
  public static final String RELEASE = Paths.DEPLOYS + "/release";

  /** Its value is the ticket's number, a space, and the stack's percent-encoded name. */
  public static final String HEADER = "X-Meshd-Deploy";

  /** The status of the response to a superseded call: Precondition Failed. */
  public static final int SUPERSEDED = 412;

  /** The value of an update's parameter {@code rollback} that undoes the service's last deploy. */
  public static final String ROLLBACK = "deploy";

  private Deploys() {}

  /** {@code number} is 0 while a manager is too old to store it. */
  public record Ticket(@JsonProperty("Number") long number) {}

  /**
   * What a deploy is about to send.
   *
   * @param digest of the specs, as SHA-256 in hex
   * @param changes whether it will do more than scale, restart or start services. The deploy before
   *     it can then no longer be undone, unless it had the same digest
   */
  public record Release(
      @JsonProperty("Digest") String digest, @JsonProperty("Changes") boolean changes) {}

  /** The ID that the deploy's calls are to carry. A repetition gets that of its first attempt. */
  public record Id(@JsonProperty("ID") String id) {}

  /** What has become of a service since its last deploy. */
  public enum Since {
    /** It has that deploy's version, which a rollback replaces. */
    DEPLOYED,
    /** It has the version from before that deploy. */
    UNDONE,
    /** Somebody has changed more than its replica count or its login. */
    EDITED,
    /** That deploy has created it, or it is a job. */
    CREATED,
    /** A deploy of another release has begun, and has not changed it. */
    OUTDATED
  }

  /**
   * @param ranOnce whether the tasks before that deploy had completed for good; null if unknown
   * @param spec the spec that a rollback leaves, if the service is deployed or undone
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Undo(
      @JsonProperty("Since") Since since,
      @JsonProperty("RanOnce") @Nullable Boolean ranOnce,
      @JsonProperty("Spec") Services.@Nullable ServiceSpec spec) {}
}
