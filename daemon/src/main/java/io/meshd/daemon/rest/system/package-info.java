/**
 * {@code /_ping}, {@code /version}, {@code /info} and {@code /events}, merged with the Docker
 * Engine's. Only reads.
 */
@NullMarked
package io.meshd.daemon.rest.system;

import org.jspecify.annotations.NullMarked;
