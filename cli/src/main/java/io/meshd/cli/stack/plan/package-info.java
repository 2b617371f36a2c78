/** What the plans of stack files and of Compose projects share. Knows neither kind of file. */
@NullMarked
package io.meshd.cli.stack.plan;

import org.jspecify.annotations.NullMarked;
