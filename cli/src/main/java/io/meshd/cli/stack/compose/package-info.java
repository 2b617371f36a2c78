/**
 * Turns a Compose project into the objects of a stack. Read {@link ComposePlan} first.
 *
 * <p>Compose itself reads the files, so this package knows no YAML and no interpolation. It waits
 * only for tasks to stop; its caller waits for services to be ready.
 */
@NullMarked
package io.meshd.cli.stack.compose;

import org.jspecify.annotations.NullMarked;
