/** Checks that the host's firewall lets clients in and tasks out. */
@NullMarked
package io.meshd.daemon.observe.doctor.firewall;

import org.jspecify.annotations.NullMarked;
