/**
 * What the other packages of {@code host} need from Linux: namespaces, kernel parameters, limits,
 * privileges and the base system's programs. Knows no devices and no sockets.
 */
@NullMarked
package io.meshd.daemon.host.linux;

import org.jspecify.annotations.NullMarked;
