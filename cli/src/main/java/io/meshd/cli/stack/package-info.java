/** {@code meshctl stack}: runs the installed docker client, which reads the stack files. */
@NullMarked
package io.meshd.cli.stack;

import org.jspecify.annotations.NullMarked;
