/**
 * Takes a Docker Swarm's networks, configs, secrets, services and node labels over into this
 * cluster. {@link ImportSource} reads them, {@link ImportPlan} decides what becomes of each, {@link
 * ImportRun} does it.
 */
@NullMarked
package io.meshd.cli.swarm.migration;

import org.jspecify.annotations.NullMarked;
