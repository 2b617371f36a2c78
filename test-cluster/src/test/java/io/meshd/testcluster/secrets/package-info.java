/** Plants markers in everything that is confidential, and searches whole nodes for them. */
@NullMarked
package io.meshd.testcluster.secrets;

import org.jspecify.annotations.NullMarked;
