/**
 * How threads run: their CPUs and priorities, periodic checks, and the loops of background jobs.
 * Knows nothing of their work.
 */
@NullMarked
package io.meshd.dataplane.sys.thread;

import org.jspecify.annotations.NullMarked;
