package io.meshd.daemon.tasks.container;

import java.util.Set;
import java.util.function.Consumer;

/**
 * What the node does to the Engine's bridges before a container is put on one.
 *
 * @param prepareEgress keeps docker_gwbridge out of the overlays' subnets
 * @param cover extends the firewall to the Engine's bridges, by their devices' names
 */
public record BridgeSteps(Runnable prepareEgress, Consumer<Set<String>> cover) {}
