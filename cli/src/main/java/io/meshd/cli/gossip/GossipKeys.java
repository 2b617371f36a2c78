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
      "List the digests of the keys that gossip is encrypted with",
      "",
      "With --show, root sees the keys themselves, in base64, as serf agent -encrypt takes them:"
          + " the first is the one to join with. Whoever has it can join the gossip. The audit log"
          + " says who asked."
    })
public final class GossipKeys extends CliCommand {
  private static final Listing LISTING =
      new Listing("{{.Digest}}\t{{.Use}}", "Digest=KEY DIGEST, Use");

  private static final Listing KEYS = new Listing("{{.Key}}\t{{.Use}}", "Key, Use");

  @Mixin TableFlags table = new TableFlags();

  @Option(names = "--show", description = "Show the keys themselves (root only)")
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
