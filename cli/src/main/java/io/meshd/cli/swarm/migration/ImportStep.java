package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;

/** An object of a Docker Swarm, and whether it is made here. */
sealed interface ImportStep {
  /** Network, config, secret, node, container or service, in small letters. */
  String kind();

  String name();

  /**
   * Nothing has to be done.
   *
   * @param notes what is different here, each a part of a sentence; likewise in the others
   */
  record Present(String kind, String name, String reason, List<String> notes)
      implements ImportStep {
    /** An object whose name is taken here. */
    Present(String kind, String name, List<String> notes) {
      this(kind, name, "already exists", notes);
    }
  }

  record LeftOut(String kind, String name, String reason) implements ImportStep {}

  /**
   * A call that makes the object.
   *
   * @param id the object's ID in the Docker Swarm, by which other objects refer to it
   * @param homes of a service: the hostnames of the nodes with its slots' data
   */
  record Create(
      String kind,
      String name,
      String id,
      String path,
      ObjectNode body,
      List<String> notes,
      Map<Long, String> homes)
      implements ImportStep {
    Create(String kind, String name, String id, String path, ObjectNode body, List<String> notes) {
      this(kind, name, id, path, body, notes, Map.of());
    }
  }

  /**
   * A user's container, which the daemon of its node moves to the imported networks.
   *
   * @param starts whether it is expected to start without the user
   */
  record Container(String name, String node, List<String> networks, String outcome, boolean starts)
      implements ImportStep {
    @Override
    public String kind() {
      return "container";
    }
  }

  /** A call that changes a node; {@code notes} say what. */
  record Update(String kind, String name, String path, ObjectNode body, List<String> notes)
      implements ImportStep {}
}
