/**
 * The node's kernel network: links, addresses, routes and namespaces by system calls. Callers list
 * their changes (IpChanges), and can apply a list again at any time. Knows no services and no
 * cluster: it decides nothing.
 */
@NullMarked
package io.meshd.daemon.host.linux;

import org.jspecify.annotations.NullMarked;
