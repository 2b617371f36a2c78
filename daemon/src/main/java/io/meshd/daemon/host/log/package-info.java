/**
 * The daemon's log output, which never blocks the thread that logs. Knows nothing of what is
 * logged.
 */
@NullMarked
package io.meshd.daemon.host.log;

import org.jspecify.annotations.NullMarked;
