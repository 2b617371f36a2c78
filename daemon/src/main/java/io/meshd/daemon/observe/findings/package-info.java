/**
 * The one list of what is wrong in the cluster. doctor, the dashboard, {@code meshctl monitor} and
 * the metrics show it, and have no rules of their own.
 *
 * <p>It follows from the state, from what the nodes know anyway, and from a short history. Nothing
 * here sends a packet, so the list may be read every second.
 */
@NullMarked
package io.meshd.daemon.observe.findings;

import org.jspecify.annotations.NullMarked;
