/**
 * The routes of the cluster itself: its spec, its nodes and its keys, and how a node enters or
 * leaves it. Knows no other handler.
 */
@NullMarked
package io.meshd.daemon.rest.swarm;

import org.jspecify.annotations.NullMarked;
