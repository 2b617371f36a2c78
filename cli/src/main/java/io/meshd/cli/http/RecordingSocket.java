package io.meshd.cli.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.grammar.Failure;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/**
 * A private socket for Docker's stack client. It forwards reads to the daemon, and records writes
 * as if they had succeeded. Only this user can enter its directory.
 */
public final class RecordingSocket implements AutoCloseable {
  private static final Pattern WRITE =
      Pattern.compile(
          "POST /(networks|secrets|configs|services)/create|POST /(secrets|configs|services)/[^/]+/update|DELETE /services/[^/]+");
  private static final Set<String> OF_CONNECTION =
      Set.of("connection", "content-length", "transfer-encoding");

  private final ApiClient api;
  private final Path socket;
  private final ServerSocketChannel server;
  private final List<ClientRequest> writes = new CopyOnWriteArrayList<>();

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Response(int status, Map<String, String> headers, byte[] body) {
    static Response json(int status, Object body) {
      return new Response(status, Map.of("content-type", "application/json"), Json.bytes(body));
    }
  }

  public RecordingSocket(ApiClient api) throws IOException {
    this.api = api;
    Path directory = Files.createTempDirectory(TempDirectory.find(), "meshctl");
    socket = directory.resolve("s");
    directory.toFile().deleteOnExit();
    socket.toFile().deleteOnExit();
    server =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
            .bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform().daemon().name("stack-client").start(this::accept);
  }

  /** For the client's {@code --host}. */
  public String host() {
    return "unix://" + socket;
  }

  /** In the order of their arrival. */
  public List<ClientRequest> writes() {
    return List.copyOf(writes);
  }

  private void accept() {
    try {
      while (true) {
        SocketChannel client = server.accept();
        Thread.ofPlatform().daemon().name("stack-request").start(() -> serve(client));
      }
    } catch (IOException _) {
      // The socket is closed.
    }
  }

  private void serve(SocketChannel client) {
    try (client) {
      Response response;
      boolean head = false;
      try {
        ClientRequest request =
            ClientRequest.read(new BufferedInputStream(Channels.newInputStream(client)));
        head = request.method().equals("HEAD");
        response = head || request.method().equals("GET") ? forward(request) : record(request);
      } catch (IOException | RuntimeException e) {
        response =
            Response.json(
                502,
                Map.of(
                    "message",
                    e instanceof Failure failure
                        ? failure.text()
                        : String.valueOf(e.getMessage())));
      }
      write(response, head, Channels.newOutputStream(client));
    } catch (IOException _) {
      // The client has gone, and its exit code says why.
    }
  }

  private Response forward(ClientRequest request) throws IOException {
    try (UnixHttp.Answer answer = request.sender(api).relay(request.target(), request.login())) {
      byte[] body = answer.body().readAllBytes();
      boolean listsPayloads =
          answer.status() == 200 && List.of(Paths.SECRETS, Paths.CONFIGS).contains(request.path());
      return new Response(
          answer.status(),
          answer.headers(),
          listsPayloads ? withCreated(request.path(), body) : body);
    }
  }

  /** The client looks up the secrets and configs that it has just created. */
  private byte[] withCreated(String collection, byte[] listed) throws IOException {
    ArrayNode all = Json.MAPPER.createArrayNode();
    Json.MAPPER.readTree(listed).forEach(all::add);
    writes.stream()
        .filter(write -> write.creates() && write.collection().equals(collection))
        .forEach(
            write ->
                all.addObject()
                    .put("ID", write.name())
                    .putObject("Spec")
                    .put("Name", write.name()));
    return Json.bytes(all);
  }

  private Response record(ClientRequest request) {
    String call = request.method() + " " + request.path();
    if (!WRITE.matcher(call).matches()) {
      throw new Failure(
          "meshctl does not expect " + call + " in a deploy: use `docker stack deploy`");
    }
    writes.add(request);
    return Response.json(request.creates() ? 201 : 200, Map.of("ID", request.name()));
  }

  private static void write(Response response, boolean head, OutputStream out) throws IOException {
    StringBuilder text =
        new StringBuilder(
            "HTTP/1.1 "
                + response.status
                + " \r\nConnection: close\r\nContent-Length: "
                + response.body.length
                + "\r\n");
    response.headers.forEach(
        (name, value) -> {
          if (!OF_CONNECTION.contains(name.toLowerCase(Locale.ROOT))) {
            text.append(name).append(": ").append(value).append("\r\n");
          }
        });
    out.write(text.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
    out.write(head ? new byte[0] : response.body);
  }

  @Override
  public void close() throws IOException {
    server.close();
    Files.deleteIfExists(socket);
    Files.deleteIfExists(socket.getParent());
  }
}
