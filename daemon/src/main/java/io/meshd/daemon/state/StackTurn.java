package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * What a service knows of its stack's newest deploy, whether or not that has changed it. Only
 * managers have it.
 *
 * @param ticket of the newest deploy or rollback, which alone may still write
 * @param deploy the ID of the newest deploy; null in a service that was created since it began
 * @param digest of all specs of that deploy, by which a repetition is recognized
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StackTurn(long ticket, @Nullable String deploy, @Nullable String digest) {}
