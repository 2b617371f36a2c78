/** {@code meshctl ps}, {@code exec} and {@code port-forward}, which work on single tasks. */
@NullMarked
package io.meshd.cli.container;

import org.jspecify.annotations.NullMarked;
