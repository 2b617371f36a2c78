/**
 * Requests to the kernel over netlink(7): devices, routes, traffic control and nftables. Decides
 * nothing.
 */
@NullMarked
package io.meshd.dataplane.sys.netlink;

import org.jspecify.annotations.NullMarked;
