/**
 * Plans the deploy of a stack file from the requests that Docker's stack client would send. Parses
 * no file itself.
 */
@NullMarked
package io.meshd.cli.stack.file;

import org.jspecify.annotations.NullMarked;
