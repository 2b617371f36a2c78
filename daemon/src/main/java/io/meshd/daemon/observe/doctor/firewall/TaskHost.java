package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.daemon.host.link.NodeBridges;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Where this node's tasks are in the kernel.
 *
 * @param hostNetns the bridges' namespace, null for the daemon's own
 * @param run /run, where network managers keep their state
 * @param addresses those of the process tasks, with prefix lengths
 * @param netns a task's own network namespace, by its ID; null unless it runs now and has one
 */
public record TaskHost(
    @Nullable Path hostNetns,
    Path run,
    NodeBridges.Subnets subnets,
    List<String> addresses,
    Function<String, @Nullable Path> netns) {}
