/**
 * Answers who can reach a service, for {@code meshctl service access} and the doctor.
 *
 * <p>The leader compiles the switch's policy and the published ports with the nodes' own compilers,
 * and describes the result; no label or rule is parsed here. Nodes that may have an older state are
 * named. The hosts' firewalls are not considered.
 */
@NullMarked
package io.meshd.daemon.observe.access;

import org.jspecify.annotations.NullMarked;
