/**
 * The daemon. {@link io.meshd.daemon.Meshd} is its process, and {@link io.meshd.daemon.node.Node}
 * starts and stops its parts. docs/development/ARCHITECTURE.md describes the eleven packages below
 * this one.
 */
@NullMarked
package io.meshd.daemon;

import org.jspecify.annotations.NullMarked;
