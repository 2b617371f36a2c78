/**
 * Finds the classes that an edit has made stale, so that Maven compiles only those. It runs before
 * the build, and so may use nothing but the JDK.
 */
@NullMarked
package io.meshd.testcluster.build;

import org.jspecify.annotations.NullMarked;
