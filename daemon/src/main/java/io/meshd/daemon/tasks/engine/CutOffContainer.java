package io.meshd.daemon.tasks.engine;

/** A user's running container whose address the cluster has released and cannot give back. */
public record CutOffContainer(String name, String network, String reason) {
  public String text() {
    return "container %s has lost its address on network %s: %s".formatted(name, network, reason);
  }

  public String fix() {
    return "run `docker network disconnect %s %s` on its node, and connect it again if it needs the network"
        .formatted(network, name);
  }
}
