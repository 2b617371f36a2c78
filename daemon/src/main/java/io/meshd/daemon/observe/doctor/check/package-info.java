/** What all of doctor's checks have in common. It knows none of them. */
@NullMarked
package io.meshd.daemon.observe.doctor.check;

import org.jspecify.annotations.NullMarked;
