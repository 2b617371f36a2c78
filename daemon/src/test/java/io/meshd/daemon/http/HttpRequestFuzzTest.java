package io.meshd.daemon.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The requests of a connection: their framing, version, path, query, and nodes' JSON bodies. */
@Tag("network-input")
class HttpRequestFuzzTest {
  private static final ApiVersions VERSIONS = new ApiVersions("1.24", "1.52");
  private static final Caller NODE = new Caller.Remote("n2", "worker", "192.0.2.2");
  private static final Map<String, Class<?>> BODIES =
      Map.of(
          "Join", AgentMessages.JoinCall.class,
          "Report", AgentMessages.ReportCall.class,
          "Describe", AgentMessages.DescribeCall.class,
          "Renew", AgentMessages.RenewCall.class);

  private final RouteTable routes = new RouteTable();

  HttpRequestFuzzTest() {
    routes.add(Routes.Access.NODES, "POST", "/agent/{call}", _ -> {});
    routes.add(Routes.Access.ANYONE, "GET", "/images/{name...}", _ -> {});
    routes.add(Routes.Access.MANAGERS, "GET", "/services/{id}/logs", _ -> {});
  }

  static Stream<String> seeds() {
    return Stream.concat(
        BODIES.keySet().stream().sorted().map(HttpRequestFuzzTest::call),
        Stream.of(
            "GET /v1.45/images/a%2Fb/json?all=1&filters=%7B%22a%22%3A1%7D HTTP/1.1\r\nHost: x\r\n\r\n",
            "HEAD /services/a/logs HTTP/1.0\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\nGET / HTTP/1.1\r\n\r\n",
            "POST /agent/Renew HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n{}",
            "POST /agent/Renew HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
            "POST /agent/Join HTTP/1.1\r\nContent-Length: 99999\r\n\r\n",
            "GET / HTTP/1.1\r\n\r\n".repeat(130),
            // A regular expression recursed for each number of the version.
            "GET /v1" + ".1".repeat(8000) + "/info HTTP/1.1\r\n\r\n"));
  }

  /** A request without a length, which {@link #handlesOrRefuses} adds. */
  private static String call(String name) {
    String resource = "/io/meshd/daemon/cluster/control/messages-1/" + name + "Call.json";
    try (InputStream in =
        Objects.requireNonNull(HttpRequestFuzzTest.class.getResourceAsStream(resource))) {
      return "POST /agent/" + name + " HTTP/1.1\r\n\r\n" + new String(in.readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void handlesOrRefuses(String input) {
    receive(input);
    int end = input.indexOf("\r\n\r\n");
    if (end >= 0) {
      String rest = input.substring(end);
      int length = rest.getBytes(UTF_8).length - 4;
      receive(input.substring(0, end) + "\r\nContent-Length: " + length + rest);
    }
  }

  private void receive(String input) {
    EmbeddedChannel channel =
        new EmbeddedChannel(
            ApiServer.codec(false),
            new RequestReader(null, null, () -> true, (_, _) -> false, _ -> false));
    try {
      channel.writeInbound(Unpooled.wrappedBuffer(input.getBytes(UTF_8)));
    } catch (DecoderException closesConnection) {
      assertTrue(String.valueOf(closesConnection.getMessage()).contains("maxPipelineDepth"));
      return;
    }
    for (Object message : channel.inboundMessages()) {
      if (message instanceof RawRequest request) {
        assertTrue(request.body().length <= RequestReader.MAX_UNAUTHENTICATED_BODY);
        try {
          handle(request);
        } catch (ApiException refused) {
          assertEquals(4, refused.status() / 100);
        }
      } else {
        assertEquals(4, ((RequestReader.Malformed) message).status() / 100);
      }
    }
    channel.finishAndReleaseAll();
  }

  private void handle(RawRequest request) {
    var _ = request.wantsUpgrade();
    String[] target = request.target().split("\\?", 2);
    var _ = ApiVersions.expectsPlainErrors(target[0]);
    if (target.length > 1) {
      QueryString query = QueryString.parse(target[1]);
      StringJoiner encoded = new StringJoiner("&");
      query
          .first()
          .forEach(
              (name, value) ->
                  encoded.add(
                      URLEncoder.encode(name, UTF_8) + "=" + URLEncoder.encode(value, UTF_8)));
      assertEquals(query, QueryString.parse(encoded.toString()));
    }
    RouteTable.Match match = routes.find(request.method(), VERSIONS.split(target[0]).path(), NODE);
    Class<?> type = BODIES.get(match.params().getOrDefault("call", ""));
    if (type != null) {
      Object body = JsonBody.read(request.body(), type);
      assertEquals(Json.text(body), Json.text(JsonBody.read(Json.bytes(body), type)));
    }
  }
}
