/**
 * {@code meshctl stack}: a deploy reads its files into a plan, lets the manager check it, applies
 * it and watches the result, and a rollback undoes it. The installed docker client runs the rest.
 */
@NullMarked
package io.meshd.cli.stack;

import org.jspecify.annotations.NullMarked;
