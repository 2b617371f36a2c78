package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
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

  /** {@code POST} of an {@link End}, with the parameter {@code deploy}. */
  public static final String END = Paths.DEPLOYS + "/end";

  /** Its value is the ticket's number, a space, and the stack's percent-encoded name. */
  public static final String HEADER = "X-Meshd-Deploy";

  /** The status of the response to a superseded call: Precondition Failed. */
  public static final int SUPERSEDED = 412;

  /** The value of an update's parameter {@code rollback} that undoes the service's last deploy. */
  public static final String ROLLBACK = "deploy";

  private Deploys() {}

  /** {@code number} is 0 while a manager is too old to store it. */
  public record Ticket(@JsonProperty("Number") long number) {}

  /** {@code services}: the names of all that the deploy has sent. */
  public record End(@JsonProperty("Services") List<String> services) {}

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
    /** A later deploy has changed other services of its stack. */
    OUTDATED
  }

  /**
   * @param unfinished whether that deploy has not sent all its services
   * @param spec the spec that a rollback leaves, if the service is deployed or undone
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Undo(
      @JsonProperty("Since") Since since,
      @JsonProperty("Unfinished") boolean unfinished,
      @JsonProperty("Spec") Services.@Nullable ServiceSpec spec) {}
}
