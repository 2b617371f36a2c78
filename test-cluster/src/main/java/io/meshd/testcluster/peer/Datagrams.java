package io.meshd.testcluster.peer;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends and receives UDP datagrams:
 *
 * <ul>
 *   <li>{@code send HOST PORT} sends a datagram every 20 ms, whatever happens.
 *   <li>{@code receive PORT FILE} appends the sender's address to FILE for each datagram.
 *   <li>{@code echo PORT [HOST]} answers each datagram with its sender's address, its length and
 *       its content, from a socket that is bound to no address. With {@code HOST}, it also passes
 *       each one on to that host, from and to the same port.
 *   <li>{@code ask HOST,... PORT BYTES,...} sends a datagram of each length to each host, and
 *       prints address and length from each answer, or {@code no answer} after 3 s.
 * </ul>
 */
public final class Datagrams {
  private static final long INTERVAL_NANOS = 20_000_000;

  private static final int LARGEST = 65_536;

  private Datagrams() {}

  public static void main(String[] args) throws IOException {
    switch (args[0]) {
      case "receive" -> receive(Integer.parseInt(args[1]), Path.of(args[2]));
      case "send" -> send(InetAddress.getByName(args[1]), Integer.parseInt(args[2]));
      case "echo" -> echo(Integer.parseInt(args[1]), List.of(args).subList(2, args.length));
      case "ask" -> {
        for (String host : args[1].split(",", -1)) {
          for (String bytes : args[3].split(",", -1)) {
            ask(InetAddress.getByName(host), Integer.parseInt(args[2]), Integer.parseInt(bytes));
          }
        }
      }
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  private static void receive(int port, Path file) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(port)) {
      DatagramPacket packet = new DatagramPacket(new byte[64], 64);
      while (true) {
        socket.receive(packet);
        Files.writeString(
            file,
            packet.getAddress().getHostAddress() + "\n",
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      }
    }
  }

  private static void echo(int port, List<String> others) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(port)) {
      byte[] buffer = new byte[LARGEST];
      while (true) {
        DatagramPacket asked = new DatagramPacket(buffer, buffer.length);
        socket.receive(asked);
        String who = asked.getAddress().getHostAddress() + " " + asked.getLength() + " ";
        byte[] answer =
            Arrays.copyOf(
                who.getBytes(StandardCharsets.US_ASCII), who.length() + asked.getLength());
        System.arraycopy(buffer, 0, answer, who.length(), asked.getLength());
        socket.send(new DatagramPacket(answer, answer.length, asked.getSocketAddress()));
        for (String other : others) {
          socket.send(new DatagramPacket(buffer, 1, InetAddress.ofLiteral(other), port));
        }
      }
    }
  }

  private static void ask(InetAddress host, int port, int bytes) throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(3_000);
      socket.send(new DatagramPacket(new byte[bytes], bytes, host, port));
      DatagramPacket answer = new DatagramPacket(new byte[LARGEST], LARGEST);
      socket.receive(answer);
      String text =
          new String(answer.getData(), 0, answer.getLength(), StandardCharsets.ISO_8859_1);
      String who = text.substring(0, text.indexOf(' '));
      System.out.println(who + " " + text.substring(who.length() + 1).replaceFirst(" .*", ""));
    } catch (SocketTimeoutException e) {
      System.out.println("no answer");
    }
  }

  private static void send(InetAddress host, int port) throws IOException {
    byte[] text = "here".getBytes(StandardCharsets.US_ASCII);
    try (DatagramSocket socket = new DatagramSocket()) {
      while (true) {
        try {
          socket.send(new DatagramPacket(text, text.length, host, port));
        } catch (IOException ignored) {
          // There is no route at the moment; a later datagram may find one.
        }
        LockSupport.parkNanos(INTERVAL_NANOS);
      }
    }
  }
}
