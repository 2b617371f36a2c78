/** Reports running tests to {@code test-cluster/verify}. Knows only JUnit. */
@NullMarked
package io.meshd.testprogress;

import org.jspecify.annotations.NullMarked;
