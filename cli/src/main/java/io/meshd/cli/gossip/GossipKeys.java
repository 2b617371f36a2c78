package io.meshd.cli.gossip;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "List the digests of the gossip encryption keys",
      "",
      "The first key encrypts outgoing messages; all keys decrypt incoming ones. With"
          + " --show, root can print the keys in base64, the format of serf agent -encrypt."
          + " Anyone who has the first key can join the gossip cluster, so each use of --show is"
          + " recorded in the audit log."
    })
public final class GossipKeys extends CliCommand {
  private static final Listing LISTING =
      new Listing("{{.Digest}}\t{{.Use}}", "Digest=KEY DIGEST, Use");

  private static final Listing KEYS = new Listing("{{.Key}}\t{{.Use}}", "Key, Use");

  @Mixin TableFlags table = new TableFlags();

  @Option(names = "--show", description = "Print the keys instead of their digests (root only)")
  boolean show;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    List<String> keys =
        show
            ? api().get(Paths.GOSSIP_KEYS, Mesh.GossipKeys.class).keys()
            : api().get(Paths.GOSSIP, Mesh.Gossip.class).keys();
    List<Row> rows = new ArrayList<>();
    for (String key : keys) {
      String use = rows.isEmpty() ? "sent and read with" : "read with";
      rows.add(new Row("*gossip.keyContext", Map.of(show ? "Key" : "Digest", key, "Use", use)));
    }
    table.print(out(), show ? KEYS : LISTING, false, rows.stream());
    return 0;
  }
}
