/** {@code meshctl volume ...}. */
@NullMarked
package io.meshd.cli.volume;

import org.jspecify.annotations.NullMarked;
