package io.meshd.cli.swarm;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.PrivateFile;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.nio.file.Path;
import java.util.Map;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Restore a swarm from a backup file")
public final class SwarmRestore extends CliCommand {
  @Option(
      names = "--advertise-addr",
      paramLabel = "string",
      description = "Advertised address of this node, if it differs from the address in the backup")
  String advertiseAddr = "";

  @Option(
      names = "--passphrase-file",
      paramLabel = "file",
      description = "Decrypt the backup with the passphrase on the first line of this file")
  String passphraseFile = "";

  @Option(
      names = "--without-data",
      description =
          "Restore even if this node lacks volumes or directories of the manager's services")
  boolean withoutData;

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] FILE");
  }

  @Override
  public int run() {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    if (!advertiseAddr.isEmpty()) {
      query.add("advertiseAddr=" + ApiClient.encode(advertiseAddr));
    }
    if (withoutData) {
      query.add("withoutData=true");
    }
    String nodeId = restore(Paths.RESTORE + query, backup(Path.of(argument(0))));
    out().printf("Swarm restored: current node (%s) is now a manager.%n", nodeId);
    return 0;
  }

  /** Asks for the unlock key when the daemon says that the backup is locked. */
  private String restore(String path, byte[] backup) {
    try {
      return api().postBytes(path, Map.of(), backup, String.class);
    } catch (ApiFailure e) {
      String key = e.unauthorized() ? TypedUnlockKey.read(session()) : "";
      if (key.isEmpty()) {
        throw e;
      }
      return api().postBytes(path, Map.of(Paths.UNLOCK_KEY, key), backup, String.class);
    }
  }

  private byte[] backup(Path file) {
    byte[] content = PrivateFile.read(file);
    if (!SealedBackup.isSealed(content)) {
      return content;
    }
    if (passphraseFile.isEmpty()) {
      throw new Failure("%s is encrypted: specify --passphrase-file".formatted(file));
    }
    return SealedBackup.open(content, SealedBackup.passphrase(passphraseFile));
  }
}
