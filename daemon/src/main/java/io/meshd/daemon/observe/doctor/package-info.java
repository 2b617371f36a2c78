/**
 * The doctor: checks this node and its connections to the other nodes. Each check asks the part
 * that does the work, or the kernel, and changes nothing; only {@code TaskPaths} has devices of its
 * own while it runs.
 *
 * <p>The leader compares the clocks, then asks all nodes at once ({@code GET /mesh/v1/local/doctor}
 * on :2377). Each node runs its checks at the same time, each within 8.5 s. Every node asks the
 * next eight by name, or three in a cluster of more than 17 nodes. A node that examines itself
 * alone asks all. Where nothing is wrong, a check reports what it measured; a warning or an error
 * says how to fix it.
 */
@NullMarked
package io.meshd.daemon.observe.doctor;

import org.jspecify.annotations.NullMarked;
