/**
 * The node's kernel network: devices, addresses, routes and bridges. Callers list their changes
 * (IpChanges), and can apply a list again at any time. Knows no services and no cluster: it decides
 * nothing.
 */
@NullMarked
package io.meshd.daemon.host.link;

import org.jspecify.annotations.NullMarked;
