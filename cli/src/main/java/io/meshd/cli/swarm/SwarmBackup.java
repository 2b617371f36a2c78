package io.meshd.cli.swarm;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.PrivateFile;
import io.meshd.cli.grammar.Arguments;
import java.io.PrintStream;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Writes the file atomically. Only its owner can read it. With autolock the daemon locks the backup
 * with the unlock key; a passphrase takes the key's place, in case the key is lost.
 */
@Command(description = "Back up the swarm's state and keys to a file")
public final class SwarmBackup extends CliCommand {
  @Option(
      names = "--passphrase-file",
      paramLabel = "file",
      description = "Encrypt the backup with the passphrase on the first line of this file")
  String passphraseFile = "";

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] FILE");
  }

  @Override
  public int run() {
    Path file = Path.of(argument(0)).toAbsolutePath();
    char[] passphrase = passphraseFile.isEmpty() ? null : SealedBackup.passphrase(passphraseFile);
    byte[] backup =
        passphrase == null
            ? api().getBytes(Paths.BACKUP + "?locked=true")
            : SealedBackup.seal(api().getBytes(Paths.BACKUP), passphrase);
    String advice = advice(passphrase != null);
    PrivateFile.write("the backup", file, backup);
    PrintStream messages = PrivateFile.messages(session(), file);
    messages.printf("Swarm backed up to %s (%d bytes).%n", file, backup.length);
    messages.println(advice);
    return 0;
  }

  private String advice(boolean passphrase) {
    if (passphrase) {
      return "The passphrase is required to restore this backup. Store the two separately.";
    }
    return SwarmSpecEdit.load(api()).hasAutolock()
        ? "The swarm's unlock key is required to restore this backup. Store the two separately."
        : "Anyone who can read this file can join and modify the swarm. Store it securely.";
  }
}
