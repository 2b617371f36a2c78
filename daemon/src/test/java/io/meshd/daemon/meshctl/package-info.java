/**
 * Tests of meshctl's commands against the real routes, state machine and orchestrator, in one JVM
 * and in virtual time. {@link io.meshd.daemon.meshctl.MeshctlOnSimulation} is their base.
 */
@NullMarked
package io.meshd.daemon.meshctl;

import org.jspecify.annotations.NullMarked;
