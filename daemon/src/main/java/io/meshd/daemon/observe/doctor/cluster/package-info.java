/** Checks the managers, the cluster's state and its services. */
@NullMarked
package io.meshd.daemon.observe.doctor.cluster;

import org.jspecify.annotations.NullMarked;
