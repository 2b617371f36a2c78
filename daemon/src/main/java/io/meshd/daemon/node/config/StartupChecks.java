package io.meshd.daemon.node.config;

import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks, before anything starts, that this machine offers what meshd needs. A failed check is one
 * sentence that says what to do. No check changes the machine.
 *
 * @param processStatus /proc/self/status, or a file like it
 * @param tun /dev/net/tun
 * @param searchPath directories of programs, separated by colons
 */
public record StartupChecks(Path processStatus, Path tun, String searchPath) {
  /** Bit numbers of linux/capability.h. */
  private static final Map<String, Integer> CAPABILITIES =
      Map.of("CAP_NET_ADMIN", 12, "CAP_NET_RAW", 13, "CAP_SYS_ADMIN", 21);

  /** Programs that meshd calls, with the Debian package of each. */
  private static final Map<String, String> PROGRAMS =
      Map.of("ip", "iproute2", "nft", "nftables", "nsenter", "util-linux");

  /** Creates the checks for the machine that runs this. */
  public static StartupChecks ofThisMachine() {
    return new StartupChecks(
        Path.of("/proc/self/status"),
        Path.of("/dev/net/tun"),
        String.join(":", ToolRun.DIRECTORIES));
  }

  /** Checks the capabilities, the TUN device and the programs that meshd calls. */
  public void checkMachine() throws StartupException {
    checkCapabilities();
    checkTun();
    checkPrograms();
  }

  private void checkCapabilities() throws StartupException {
    long effective = effectiveCapabilities();
    List<String> missing =
        CAPABILITIES.entrySet().stream()
            .filter(capability -> (effective >>> capability.getValue() & 1) == 0)
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    if (!missing.isEmpty()) {
      throw new StartupException(
          "meshd lacks "
              + String.join(", ", missing)
              + ": run it as root or grant it these capabilities");
    }
  }

  private long effectiveCapabilities() throws StartupException {
    try {
      for (String line : Files.readAllLines(processStatus)) {
        if (line.startsWith("CapEff:")) {
          return Long.parseUnsignedLong(line.substring("CapEff:".length()).strip(), 16);
        }
      }
    } catch (IOException e) {
      // thrown below, as for a file without the line
    }
    throw new StartupException("meshd cannot read its capabilities from " + processStatus);
  }

  private void checkTun() throws StartupException {
    try (FileChannel _ = FileChannel.open(tun, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      // opening it is the whole check
    } catch (NoSuchFileException e) {
      throw new StartupException(tun + " is missing: load the kernel module with modprobe tun");
    } catch (IOException e) {
      throw new StartupException(tun + " cannot be opened: " + StartupException.reason(e));
    }
  }

  private void checkPrograms() throws StartupException {
    List<String> missing = new ArrayList<>();
    for (String program : PROGRAMS.keySet().stream().sorted().toList()) {
      boolean found = false;
      for (String directory : searchPath.split(":", -1)) {
        found |= Files.isExecutable(Path.of(directory, program));
      }
      if (!found) {
        missing.add(program + " (package " + PROGRAMS.get(program) + ")");
      }
    }
    if (!missing.isEmpty()) {
      throw new StartupException("required programs not found: " + String.join(", ", missing));
    }
  }

  /** Checks that no daemon answers on the API's socket; a file left by a dead daemon is fine. */
  public static void checkSocket(Path socket) throws StartupException {
    if (!Files.exists(socket)) {
      return;
    }
    try (SocketChannel _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      throw new StartupException("socket " + socket + " is in use: another meshd is running");
    } catch (IOException e) {
      // refused: the file's owner is dead
    }
  }
}
