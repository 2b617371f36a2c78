/**
 * How a node becomes a member: the first node creates the cluster, and others present a join token
 * and get a certificate. Knows nothing of the state watch.
 */
@NullMarked
package io.meshd.daemon.cluster.join;

import org.jspecify.annotations.NullMarked;
