package io.meshd.testcluster.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Shows which source addresses a server sees. {@code answer PORT} tells each client its address.
 * {@code ask ADDRESS PORT COUNT} holds so many connections half-open, and prints the distinct
 * responses.
 */
public final class SourceAddresses {
  private SourceAddresses() {}

  public static void main(String[] args) throws IOException {
    if (args[0].equals("answer")) {
      answer(Integer.parseInt(args[1]));
    } else {
      ask(InetAddress.ofLiteral(args[1]), Integer.parseInt(args[2]), Integer.parseInt(args[3]));
    }
  }

  private static void answer(int port) throws IOException {
    try (ServerSocket server = new ServerSocket(port)) {
      while (true) {
        Socket client = server.accept();
        Thread.startVirtualThread(() -> tell(client));
      }
    }
  }

  private static void tell(Socket client) {
    try (client) {
      client
          .getOutputStream()
          .write(client.getInetAddress().getHostAddress().getBytes(StandardCharsets.UTF_8));
      client.shutdownOutput();
      var _ = client.getInputStream().readAllBytes();
    } catch (IOException e) {
      System.err.println(e.getMessage());
    }
  }

  private static void ask(InetAddress server, int port, int count) throws IOException {
    List<Socket> open = new ArrayList<>();
    Set<String> seen = new LinkedHashSet<>();
    while (open.size() < count) {
      Socket socket = new Socket(server, port);
      open.add(socket);
      seen.add(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    }
    seen.forEach(System.out::println);
    for (Socket socket : open) {
      socket.close();
    }
  }
}
