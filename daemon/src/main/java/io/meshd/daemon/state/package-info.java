/**
 * What the cluster agreed on: the immutable records that every node reads. The packages below use
 * them, never the other way round. All are without I/O, clock and randomness; ids and times arrive
 * in commands.
 *
 * <p>Managers of two versions can share a log because every entry has a format number
 * (CommandFormat), which grows with each new command, field or meaning. Each manager announces the
 * highest format that it knows. No manager proposes or applies an entry above the lowest of these.
 * So only an older meshd on a newer one's disk can meet an unknown entry: it halts its part of the
 * log and does not vote. Its node keeps running with the state that it has until a version that
 * knows the entry opens the log.
 */
@NullMarked
package io.meshd.daemon.state;

import org.jspecify.annotations.NullMarked;
