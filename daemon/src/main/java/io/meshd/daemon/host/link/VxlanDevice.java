package io.meshd.daemon.host.link;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A VXLAN device of the kernel. While it is up it holds a UDP port, without a process, in the
 * namespace where it was created, even after it was moved to another one.
 *
 * @param netns the file of its namespace; null for the daemon's own
 */
public record VxlanDevice(@Nullable Path netns, String name, int vni) {
  /** Finds those that hold a port, in the daemon's namespace and in all that are mounted. */
  public static List<VxlanDevice> holding(int port) throws IOException {
    List<VxlanDevice> found = new ArrayList<>(holding(port, null));
    for (String mount :
        Files.readAllLines(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1)) {
      String[] field = mount.split(" ", 6); // the fourth is the root, the fifth the mount point
      if (field[3].startsWith("net:[")) {
        found.addAll(holding(port, Path.of(field[4])));
      }
    }
    return found;
  }

  private static List<VxlanDevice> holding(int port, @Nullable Path netns) throws IOException {
    // No output if the namespace has been removed since.
    String links = ip(netns, "-json", "-details", "link", "show", "up", "type", "vxlan").out();
    List<VxlanDevice> found = new ArrayList<>();
    for (JsonNode link : Json.MAPPER.readTree(links)) {
      if (link.at("/linkinfo/info_data/port").asInt() == port
          && (netns != null) == link.has("link_netnsid")) {
        found.add(
            new VxlanDevice(
                netns, link.path("ifname").asText(), link.at("/linkinfo/info_data/id").asInt()));
      }
    }
    return found;
  }

  /**
   * Whether it belongs to an overlay network of a Docker Swarm, whose namespace is named by a
   * counter and the start of the network's ID (moby: libnetwork/drivers/overlay/ov_network.go).
   */
  public boolean isOfDockerSwarm() {
    return netns != null
        && netns.toString().matches(".*/netns/[0-9]+-[0-9a-z]+")
        && name.matches("vxlan[0-9]+");
  }

  /** Deletes the device and leaves its namespace. */
  public void delete() throws IOException {
    ToolRun run = ip(netns, "link", "delete", name);
    if (run.exit() != 0) {
      throw new IOException("cannot delete " + this + ": " + run.err().strip());
    }
  }

  private static ToolRun ip(@Nullable Path netns, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.add(ToolRun.find("ip"));
    command.addAll(List.of(arguments));
    return ToolRun.run(command, "");
  }

  @Override
  public String toString() {
    return "the VXLAN device " + name + (netns == null ? "" : " in the network namespace " + netns);
  }
}
