/** Checks the machine and the daemon's process: disk, kernel, limits, loops and the TCP API. */
@NullMarked
package io.meshd.daemon.observe.doctor.host;

import org.jspecify.annotations.NullMarked;
