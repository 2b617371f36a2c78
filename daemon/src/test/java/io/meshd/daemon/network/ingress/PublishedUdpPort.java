package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import io.meshd.daemon.network.ingress.IngressPort.Protocol;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Gives each test an ingress in its own namespaces, and clients and backends for a UDP port. */
abstract class PublishedUdpPort {
  static final int PORT = 5353;
  static final int TIMEOUT_MILLIS = 60_000;

  TwoNamespaces namespaces;
  Ingress ingress;
  final List<AutoCloseable> opened = new ArrayList<>();

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    opened.add(namespaces);
    ingress = namespaces.open();
    opened.add(ingress);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : opened.reversed()) {
      resource.close();
    }
  }

  void publish(Backend... backends) {
    ingress.apply(List.of(port(null, backends)));
  }

  static IngressPort port(@Nullable String hostIp, Backend... backends) {
    return port(Protocol.UDP, hostIp, Balancing.DEFAULT, List.of(backends));
  }

  static IngressPort port(
      Protocol protocol, @Nullable String hostIp, Balancing balancing, List<Backend> backends) {
    return TestPorts.port(
        protocol,
        PORT,
        hostIp,
        "dns",
        ClientAddress.SNAT,
        PreservationConfig.NONE,
        balancing,
        backends,
        true);
  }

  Backend named(String name) throws Exception {
    return UdpBackend.named(name, namespaces, opened).backend();
  }

  /** The socket is connected, so it reports ICMP errors and receives only from the port. */
  DatagramSocket client(String address) throws Exception {
    return client(address, address);
  }

  DatagramSocket client(String address, String own) throws Exception {
    DatagramSocket client =
        namespaces.inHost(
            () -> {
              DatagramSocket socket =
                  new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(own), 0));
              socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), PORT));
              return socket;
            });
    client.setSoTimeout(TIMEOUT_MILLIS);
    opened.add(client);
    return client;
  }

  static String ask(DatagramSocket client, String question) throws IOException {
    byte[] bytes = question.getBytes(StandardCharsets.UTF_8);
    client.send(new DatagramPacket(bytes, bytes.length));
    return receive(client);
  }

  static String receive(DatagramSocket client) throws IOException {
    DatagramPacket answer = new DatagramPacket(new byte[2048], 2048);
    client.receive(answer);
    return new String(answer.getData(), 0, answer.getLength(), StandardCharsets.UTF_8);
  }

  long counter(IngressCounter counter) {
    return ingress.counters().getOrDefault(counter.label(), -1L);
  }
}
