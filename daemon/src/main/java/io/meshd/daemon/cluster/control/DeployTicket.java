package io.meshd.daemon.cluster.control;

import io.meshd.api.Deploys;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.StackTurn;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The place of a call's deploy or rollback among those of its stack; see {@link Deploys}. */
public record DeployTicket(long number, String stack) {
  private static final Pattern FORM =
      Pattern.compile("([1-9]\\d{0,17}) ((?:[\\w.*-]|%\\p{XDigit}{2}){1,255}+)");

  /** Null for a call that is part of none. */
  public static @Nullable DeployTicket of(Exchange exchange) {
    String header = exchange.header(Deploys.HEADER);
    if (header == null) {
      return null;
    }
    Matcher parts = FORM.matcher(header);
    if (!parts.matches()) {
      throw new ApiException(
          400, "invalid header " + Deploys.HEADER + ": use a ticket, a space and a stack's name");
    }
    return new DeployTicket(
        Long.parseLong(parts.group(1)), URLDecoder.decode(parts.group(2), StandardCharsets.UTF_8));
  }

  public static @Nullable Long number(Exchange exchange) {
    DeployTicket ticket = of(exchange);
    return ticket == null ? null : ticket.number;
  }

  /** The highest ticket that has begun to write to the stack; 0 if none has. */
  public static long newest(ClusterState state, String stack) {
    return state.services().values().stream()
        .filter(service -> stack.equals(ServiceSpecs.stack(service.spec())))
        .flatMap(service -> Stream.ofNullable(service.stackTurn()))
        .map(StackTurn::ticket)
        .reduce(0L, Long::max);
  }

  /** A ticket far beyond any that a leader has issued would use up the numbers. */
  void requireNewest(ClusterState state, Instant now) {
    long newest = newest(state, stack);
    if (number - Math.max(newest, now.toEpochMilli()) > Duration.ofDays(36_500).toMillis()) {
      throw new ApiException(400, "no leader has issued the ticket " + number);
    }
    if (newest > number) {
      throw new ApiException(
          Deploys.SUPERSEDED,
          "a later deploy, rollback, stop or start of stack %s has superseded this command, which changes nothing more and undoes nothing"
              .formatted(stack));
    }
  }
}
