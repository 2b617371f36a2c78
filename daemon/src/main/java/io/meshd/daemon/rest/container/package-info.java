/**
 * The routes of this node's containers. Process tasks appear as containers too, and all other calls
 * are relayed to the Docker Engine. Changes nothing in the cluster.
 */
@NullMarked
package io.meshd.daemon.rest.container;

import org.jspecify.annotations.NullMarked;
