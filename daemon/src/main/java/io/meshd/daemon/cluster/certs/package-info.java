/**
 * The rotation of the cluster's CA and keys, the renewal of a node's certificate, and the lock on a
 * manager's keys. Knows nothing of joining or of the state watch.
 */
@NullMarked
package io.meshd.daemon.cluster.certs;

import org.jspecify.annotations.NullMarked;
