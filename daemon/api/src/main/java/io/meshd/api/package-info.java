/**
 * Types and paths of the HTTP API. Calls that Docker has use the names, types and errors of the
 * Docker Engine API; meshd's own calls are under {@link io.meshd.api.Paths#MESH}. Also has the few
 * helpers that meshd and meshctl share. Knows only Jackson.
 */
@NullMarked
package io.meshd.api;

import org.jspecify.annotations.NullMarked;
