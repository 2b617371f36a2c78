package io.meshd.daemon.tasks.runtime;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.Containers;
import io.meshd.api.Networks;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings that only container tasks have.
 *
 * @param spec as the user gave it, with its templates filled in
 * @param labels of the container
 * @param networks in the order of {@link DesiredTask#networks}
 * @param nodeLocalNetworks definitions of the spec's macvlan, ipvlan and bridge networks, by the
 *     cluster's IDs; null for none
 */
public record DesiredContainer(
    Services.TaskSpec spec,
    Map<String, String> labels,
    List<Network> networks,
    @JsonInclude(JsonInclude.Include.NON_NULL)
        @Nullable Map<String, Networks.CreateRequest> nodeLocalNetworks) {

  /** A container without node-local networks. */
  public DesiredContainer(
      Services.TaskSpec spec, Map<String, String> labels, List<Network> networks) {
    this(spec, labels, networks, null);
  }

  /** {@link #nodeLocalNetworks}, empty for none. */
  public Map<String, Networks.CreateRequest> nodeLocal() {
    return nodeLocalNetworks == null ? Map.of() : nodeLocalNetworks;
  }

  /**
   * A network of the cluster, as this node's Engine should have it.
   *
   * @param id the cluster's ID of the network
   * @param subnet CIDR
   * @param named whether tasks can resolve names on it
   * @param moreSubnets after the first; null for none
   */
  public record Network(
      String id,
      String name,
      String subnet,
      boolean internal,
      boolean named,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> moreSubnets) {
    /** All subnets, in the cluster's order. */
    public List<String> subnets() {
      List<String> all = new ArrayList<>(List.of(subnet));
      if (moreSubnets != null) {
        all.addAll(moreSubnets);
      }
      return all;
    }
  }

  /** Returns a copy that mounts files of the node, read-only. */
  public DesiredContainer with(List<PayloadFolders.Binding> bindings) {
    List<Containers.Mount> mounts = new ArrayList<>(mounts());
    for (PayloadFolders.Binding binding : bindings) {
      mounts.add(
          new Containers.Mount(
              "bind",
              binding.source().toString(),
              binding.target().toString(),
              true,
              null,
              null,
              null,
              null));
    }
    return withMounts(mounts);
  }

  /** Returns a copy with these mounts and no others. */
  public DesiredContainer withMounts(List<Containers.Mount> mounts) {
    return new DesiredContainer(
        spec.with(spec.containerSpec().withMounts(mounts), spec.runtime()),
        labels,
        networks,
        nodeLocalNetworks);
  }

  /** The container's mounts, empty where there are none. */
  public List<Containers.Mount> mounts() {
    List<Containers.Mount> mounts = spec.containerSpec().mounts();
    return mounts == null ? List.of() : mounts;
  }

  /** Whether the container needs secrets or configs. */
  public boolean hasPayloads() {
    List<Services.SecretReference> secrets = spec.containerSpec().secrets();
    List<Services.ConfigReference> configs = spec.containerSpec().configs();
    return (secrets != null && !secrets.isEmpty()) || (configs != null && !configs.isEmpty());
  }

  /** Whether the exit code decides if the task is replaced, as for a job. */
  public boolean needsExitCode() {
    Services.RestartPolicy policy = spec.restartPolicy();
    return policy != null
        && (policy.is(RestartCondition.ON_FAILURE) || policy.is(RestartCondition.NONE));
  }

  /** The container's image. */
  public String image() {
    return String.valueOf(spec.containerSpec().image());
  }
}
