package io.meshd.cli.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.TerminalMode;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;

/** Runs a command in a task that this node does not have under that name. */
public record ClusterExec(Session session, boolean tty, boolean interactive) {
  /** {@code local}: this node's own error, which stands unless the cluster knows the name. */
  int run(String name, Mesh.ExecCreateRequest request, ApiFailure local) {
    try (UnixHttp.Answer answer = open(name, request, local)) {
      return converse(answer);
    } catch (IOException _) {
      throw new Failure("the connection to the task's node was lost before the command ended");
    }
  }

  /**
   * Passes input and output in {@link ExecFrames}, and returns the exit code.
   *
   * @throws IOException if the connection ends before the command
   */
  public int converse(UnixHttp.Answer answer) throws IOException {
    ExecFrames toNode = new ExecFrames(answer.wire().out());
    try (SignalHandler _ =
            tty ? new SignalHandler(SignalHandler.WINDOW_CHANGE, () -> resize(toNode)) : null;
        TerminalMode _ = tty && interactive ? TerminalMode.raw() : null) {
      if (tty) {
        resize(toNode); // Engines before 23 ignore the size in the request
      }
      if (interactive) {
        Thread.ofPlatform().daemon().name("stdin").start(() -> sendInput(toNode));
      }
      return copyOutput(new FrameReader(answer.body()));
    } catch (NumberFormatException e) {
      throw new IOException(e);
    }
  }

  private UnixHttp.Answer open(String name, Mesh.ExecCreateRequest request, ApiFailure local) {
    // After any other error, the name may still be that of a container on this node.
    if (!local.notFound() && (local.status() != 409 || isStoppedContainer(name))) {
      throw local;
    }
    try {
      return session
          .api()
          .open("POST", Paths.MESH + "/tasks/" + ApiClient.encode(name) + "/exec", request, true);
    } catch (ApiFailure e) {
      throw e.notFound() || e.status() == 503 ? local : e; // 503: this node is no manager
    }
  }

  /** A slot such as web.2 may have left its old container here, and run elsewhere. */
  private boolean isStoppedContainer(String name) {
    JsonNode found = session.api().find(Paths.CONTAINERS, name, "/json");
    return found != null && (!name.contains(".") || found.path("Name").asText().equals("/" + name));
  }

  private static synchronized void resize(ExecFrames toNode) {
    List<Integer> size = TerminalMode.size();
    try {
      if (size != null) {
        toNode.write(ExecFrames.RESIZE, "h=" + size.getFirst() + "&w=" + size.getLast());
      }
    } catch (IOException _) {
      // Reading the output fails too.
    }
  }

  private void sendInput(ExecFrames toNode) {
    try (Closeable _ = () -> toNode.write(ExecFrames.INPUT, "")) {
      toNode.copy(session.in(), ExecFrames.INPUT);
    } catch (IOException _) {
      // The command has ended first.
    }
  }

  private int copyOutput(FrameReader frames) throws IOException {
    for (var frame = frames.next(); frame != null; frame = frames.next()) {
      if (frame.stream() == ExecFrames.EXIT) {
        return Integer.parseInt(frame.text());
      }
      if (frame.stream() == ExecFrames.ERROR) {
        throw new Failure("Error response from daemon: " + PlainText.line(frame.text()));
      }
      session.pass(frame.stream() != ExecFrames.STDOUT, frame.payload());
    }
    throw new EOFException();
  }
}
