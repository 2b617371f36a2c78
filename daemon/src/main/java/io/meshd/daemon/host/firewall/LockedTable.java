package io.meshd.daemon.host.firewall;

import com.google.common.util.concurrent.Uninterruptibles;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.dataplane.sys.ThreadShortage;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An nftables table that {@code nft flush ruleset} leaves alone. It has the flag {@code owner}
 * (Linux 5.12), which ties it to the netlink socket that made it. That socket belongs to an {@code
 * nft --interactive}, which exits when the daemon's end of its input closes, also after a crash.
 * Not thread-safe.
 */
final class LockedTable {
  private static final Logger LOG = LoggerFactory.getLogger(LockedTable.class);
  private static final long TIMEOUT_SECONDS = 30;

  /** nft does not acknowledge a command, but it quotes this invalid one, which is sent last. */
  private static final String END = "end_of_input";

  private final @Nullable Path netns;
  private final Table table;
  private String body = "";
  private @Nullable Process owner;
  private boolean failed;

  LockedTable(@Nullable Path netns, Table table) {
    this.netns = netns;
    this.table = table;
  }

  /**
   * Removes the table, and then makes it with these rules. An ordinary table has to cover the gap,
   * and the time after a failure, which is logged.
   *
   * @param rules chains and rules between the braces; empty for no table
   */
  void replace(String rules) {
    if (!rules.equals(body)) {
      stop();
      body = rules;
    }
    restore();
  }

  /** Makes the table again if its owner has failed or was killed. */
  void restore() {
    if (body.isEmpty() || (owner != null && owner.isAlive())) {
      return;
    }
    try {
      start();
      failed = false;
    } catch (IOException e) {
      stop();
      if (!failed) {
        LOG.warn(
            "cannot create nftables {}, which protects ports during a firewall flush: {}",
            table,
            e.getMessage());
      }
      failed = true;
    }
  }

  private void start() throws IOException {
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.addAll(List.of(ToolRun.find("nft"), "--interactive"));
    ProcessBuilder builder = new ProcessBuilder(command).redirectOutput(Redirect.DISCARD);
    builder.environment().put("HOME", "/nonexistent"); // nft would write its history there
    Process nft = ThreadShortage.start(builder);
    owner = nft;
    FutureTask<Boolean> created =
        new FutureTask<>(
            () -> {
              create(nft);
              return true;
            });
    Thread.ofVirtual().start(created);
    try {
      Uninterruptibles.getUninterruptibly(created, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new IOException("nft did not respond within " + TIMEOUT_SECONDS + " s", e);
    }
  }

  private void create(Process nft) throws IOException {
    Writer input = nft.outputWriter(StandardCharsets.UTF_8);
    input.write("%s { flags owner; %s }\n%s\n".formatted(table, body.replace('\n', ';'), END));
    input.flush();
    BufferedReader errors = nft.errorReader(StandardCharsets.UTF_8);
    String first = errors.readLine();
    if (first == null || !END.equals(errors.readLine())) {
      throw new IOException(Objects.requireNonNullElse(first, "nft exited"));
    }
  }

  private void stop() {
    if (owner != null) {
      owner.destroyForcibly().onExit().join();
      owner = null;
    }
  }
}
