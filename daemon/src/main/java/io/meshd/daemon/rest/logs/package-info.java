/**
 * The logs of services and tasks, which the leader merges from all nodes, in Docker's stream
 * format. Knows no other handler.
 */
@NullMarked
package io.meshd.daemon.rest.logs;

import org.jspecify.annotations.NullMarked;
