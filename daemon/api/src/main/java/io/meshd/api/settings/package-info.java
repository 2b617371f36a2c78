/**
 * meshd's own settings of a service, as {@code io.meshd.*} labels, as flags and as fields of the
 * spec. The daemon turns labels into fields before it stores a spec, and everything else reads only
 * the fields. This package knows how values are written; the daemon checks what they mean.
 */
@NullMarked
package io.meshd.api.settings;

import org.jspecify.annotations.NullMarked;
