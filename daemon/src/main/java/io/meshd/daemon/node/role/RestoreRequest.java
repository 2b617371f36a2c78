package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.cluster.backup.LockedBackupException;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.config.AdvertiseAddress;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and checks the backup that a user asks this node to restore. */
public final class RestoreRequest {
  private RestoreRequest() {}

  /**
   * @param advertiseAddr the manager's new address; null or blank to keep the one in the backup
   * @param port the control port, if {@code advertiseAddr} has none
   * @throws ApiException if the file cannot be read, or cannot be restored on this machine
   */
  public static Backup read(
      byte[] file, @Nullable String advertiseAddr, @Nullable String unlockKey, int port) {
    Backup backup;
    try {
      backup = Backup.ofFile(file, unlockKey == null ? null : SwarmRequests.unlockKey(unlockKey));
    } catch (LockedBackupException e) {
      throw new ApiException(401, String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw new ApiException(400, String.valueOf(e.getMessage()));
    }
    if (advertiseAddr != null && !advertiseAddr.isBlank()) {
      return SwarmRequests.moved(backup, advertiseAddr, port);
    }
    requireHere(backup.head().advertiseAddress());
    requireHere(backup.head().vtep());
    return backup;
  }

  private static void requireHere(String address) {
    if (!AdvertiseAddress.isHere(address)) {
      throw new ApiException(
          400,
          "the backup was taken on a manager at "
              + address
              + ", which is not an address of this machine: assign that address first, or set"
              + " --advertise-addr to a local address or one that NAT forwards to this machine");
    }
  }

  /** The backup's commands. All other managers of the backup become workers. */
  public static List<Command> commands(Backup backup) {
    String at = Instant.now().toString();
    List<Command> commands = new ArrayList<>(backup.commands(at));
    commands.add(new Command.TakeOver(at, backup.head().nodeId()));
    return commands;
  }
}
