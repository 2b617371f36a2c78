package io.meshd.daemon.rest;

import io.meshd.api.Mesh;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.rest.network.HostNetworks;
import io.meshd.daemon.rest.network.PortSurvey;
import io.meshd.daemon.tasks.plugin.ManagedPlugin;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.daemon.tasks.reconcile.NamespaceEndpoints;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The parts of this node that the API uses, apart from the cluster's state.
 *
 * @param logs of process tasks and container tasks
 * @param counters name to value, of the whole daemon
 * @param ports finds the process that serves a port
 * @param mountSources gives the path that a new container mounts in place of another
 */
public record LocalNode(
    WhileActive<LocalTasks> processes,
    WhileActive<TaskLogs> logs,
    WhileActive<NamespaceEndpoints> endpoints,
    WhileActive<ManagedPlugin> plugin,
    WhileActive<HostNetworks> bridges,
    WhileActive<Mesh.Gossip> gossip,
    Supplier<Map<String, Long>> counters,
    PortSurvey.Holders ports,
    UnaryOperator<String> mountSources) {}
