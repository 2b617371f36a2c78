/**
 * Reads what all requests have in common, as Docker does: JSON fields, filters, times, labels,
 * versions, and references to objects. Knows no handler.
 */
@NullMarked
package io.meshd.daemon.rest.request;

import org.jspecify.annotations.NullMarked;
