/**
 * Assembles and loads BPF programs, makes maps, and has the small programs that filter sockets and
 * TAPs. The eBPF fast path is in {@code flowcache}.
 */
@NullMarked
package io.meshd.dataplane.sys.bpf;

import org.jspecify.annotations.NullMarked;
