package io.meshd.cli.endpoint;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags that name a network namespace: by its path, or by a process in it. */
public final class NamespaceFlags {
  @Option(names = "--netns", paramLabel = "path", description = "Path of the network namespace")
  @Nullable String netns;

  @Option(
      names = "--pid",
      paramLabel = "int",
      description = "Use the network namespace of this process ID")
  @Nullable Integer pid;

  public boolean given() {
    return netns != null || pid != null;
  }

  /** Attaches the namespace to a network and returns the endpoint's ID once its interface works. */
  public String attach(
      ApiClient api,
      String network,
      @Nullable String service,
      @Nullable String name,
      @Nullable String address) {
    if ((netns == null) == (pid == null)) {
      throw new Failure("exactly one of --netns and --pid is required");
    }
    if (pid != null && pid <= 0) {
      throw new Failure("invalid process ID: " + pid);
    }
    String id =
        api.post(
                Paths.ENDPOINTS,
                new Mesh.EndpointAttachRequest(network, service, name, netns, pid, address),
                Mesh.Endpoint.class)
            .id();
    awaitInterface(api, Paths.ENDPOINTS + "/" + ApiClient.encode(id));
    return id;
  }

  /** Detaches an endpoint that gets no interface, so that a failed command leaves nothing. */
  private static void awaitInterface(ApiClient api, String endpoint) {
    try {
      api.call("POST", endpoint + "/wait", null);
    } catch (ApiFailure e) {

      api.call("DELETE", endpoint, null);
      throw e;
    }
  }
}
