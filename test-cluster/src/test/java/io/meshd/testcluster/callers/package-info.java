/**
 * Checks who may call what. {@code callers.txt} has a row for each route of each listener, and
 * {@code CallersTest} tries the rows as each kind of caller, with real certificates and user IDs.
 */
@NullMarked
package io.meshd.testcluster.callers;

import org.jspecify.annotations.NullMarked;
