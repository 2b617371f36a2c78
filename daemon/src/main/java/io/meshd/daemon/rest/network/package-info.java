/**
 * The routes of networks and endpoints, the mirrors of the cluster's networks in the Docker Engine,
 * and the check that a port to publish is free. Knows no other handler.
 */
@NullMarked
package io.meshd.daemon.rest.network;

import org.jspecify.annotations.NullMarked;
