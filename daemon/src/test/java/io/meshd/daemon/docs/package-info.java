/** Generates the reference pages of docs/ from the code, and checks that they are current. */
@NullMarked
package io.meshd.daemon.docs;

import org.jspecify.annotations.NullMarked;
