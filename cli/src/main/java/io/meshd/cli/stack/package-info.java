/**
 * {@code meshctl stack}: runs the installed docker client, which reads the stack files, and waits
 * for deploys.
 */
@NullMarked
package io.meshd.cli.stack;

import org.jspecify.annotations.NullMarked;
