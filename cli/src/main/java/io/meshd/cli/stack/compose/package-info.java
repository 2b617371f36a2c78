/**
 * Turns a Compose project into the objects of a stack. Read {@link ComposePlan} first.
 *
 * <p>Compose itself reads the files, so this package knows no YAML and no interpolation. It does
 * not wait for services either.
 */
@NullMarked
package io.meshd.cli.stack.compose;

import org.jspecify.annotations.NullMarked;
