/**
 * Keeps the node's switch tables, published ports, allow-lists and announcements equal to what it
 * knows of the cluster. Nothing here waits for a disk, a manager, the Engine or a task, and nothing
 * here starts or stops a task.
 *
 * <p>{@link io.meshd.daemon.network.forwarding.ForwardingLoop} lists the steps. The compilers
 * derive tables from the state and change nothing. A node goes on forwarding for removed services
 * and networks until their tasks have ended (RemovedServices). A restarted daemon continues with
 * its predecessor's {@link io.meshd.daemon.network.forwarding.StoredView}.
 */
@NullMarked
package io.meshd.daemon.network.forwarding;

import org.jspecify.annotations.NullMarked;
