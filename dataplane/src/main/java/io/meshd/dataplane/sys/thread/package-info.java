/**
 * How threads run: their CPUs and priorities, periodic checks, and the supervision that restarts a
 * failed loop. Knows nothing of their work.
 */
@NullMarked
package io.meshd.dataplane.sys.thread;

import org.jspecify.annotations.NullMarked;
