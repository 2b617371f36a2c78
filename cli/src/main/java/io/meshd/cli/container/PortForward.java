package io.meshd.cli.container;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.LoopbackListener;
import io.meshd.cli.http.TaskTunnels;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;

@Command(
    description = {
      "Forward local TCP ports to a running task",
      "",
      "Listens on 127.0.0.1 until it is interrupted. It needs a manager, and the task may run on any node. Name the task by its ID, as web.2, or by its service. 15432:5432 forwards the local port 15432 to the task's port 5432, 5432 uses that number on both sides, and :5432 chooses a free local port."
    })
public final class PortForward extends CliCommand {
  /** {@code local}: 0 for any free port. */
  private record Ports(int local, int remote) {
    private static final Pattern SYNTAX = Pattern.compile("(?:(\\d{0,5}):)?(\\d{1,5})");

    static Ports parse(String text) {
      Matcher parts = SYNTAX.matcher(text);
      if (parts.matches()) {
        int remote = Integer.parseInt(parts.group(2));
        int local = parts.group(1) == null ? remote : Integer.parseInt("0" + parts.group(1));
        if (remote >= 1 && remote <= 65_535 && local <= 65_535) {
          return new Ports(local, remote);
        }
      }
      throw new Failure(
          "invalid port \"%s\": expected [LOCAL_PORT:]TASK_PORT, with TCP ports from 1 to 65535"
              .formatted(text));
    }
  }

  @Override
  public Arguments rule() {
    return Arguments.atLeast(2, "TASK [LOCAL_PORT:]TASK_PORT...");
  }

  @Override
  public int run() {
    List<Ports> ports = arguments.stream().skip(1).map(Ports::parse).toList();
    TaskTunnels tunnels = new TaskTunnels(api(), argument(0));
    List<LoopbackListener> listeners = new ArrayList<>();
    BlockingQueue<Failure> failures = new LinkedBlockingQueue<>();
    try (SignalHandler _ = SignalHandler.leaving(out(), null)) {
      ports.forEach(pair -> listeners.add(new LoopbackListener(pair.local)));
      tunnels.check();
      for (int i = 0; i < ports.size(); i++) {
        LoopbackListener listener = listeners.get(i);
        int remote = ports.get(i).remote;
        String route = "%s -> %s:%d".formatted(listener.address(), argument(0), remote);
        out().println("Forwarding from " + route);
        Thread.ofVirtual()
            .start(() -> failures.add(listener.serve(tunnels, remote, why -> report(route, why))));
      }
      out().flush();
      throw failures.take();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return 0;
    } finally {
      listeners.forEach(LoopbackListener::close);
    }
  }

  private void report(String route, String error) {
    session().err().println(route + ": " + error);
    session().err().flush();
  }
}
