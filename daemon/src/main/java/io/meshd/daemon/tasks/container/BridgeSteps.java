package io.meshd.daemon.tasks.container;

/**
 * What the node does to the Engine's bridges before a container is put on one.
 *
 * @param prepareEgress keeps docker_gwbridge out of the overlays' subnets
 * @param cover extends the firewall to new bridges
 */
public record BridgeSteps(Runnable prepareEgress, Runnable cover) {}
