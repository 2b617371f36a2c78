/** Has all sockets: those to the API, and forwarded ports. Knows no commands and no output. */
@NullMarked
package io.meshd.cli.http;

import org.jspecify.annotations.NullMarked;
