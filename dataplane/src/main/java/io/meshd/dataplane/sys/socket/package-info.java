/**
 * Sockets by their descriptors, and the structures of batched sends and receives. Knows nothing of
 * what datagrams contain.
 */
@NullMarked
package io.meshd.dataplane.sys.socket;

import org.jspecify.annotations.NullMarked;
