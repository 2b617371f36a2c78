/**
 * Writes the Debian package's manuals and shell completion from the commands themselves, and reads
 * the pages of docs/ for tests.
 */
@NullMarked
package io.meshd.packaging;

import org.jspecify.annotations.NullMarked;
