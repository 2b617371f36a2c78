package io.meshd.testcluster.peer;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Keeps TCP connections busy for as long as a test lasts, and sends datagrams beside them.
 *
 * <p>{@code answer PORT} echoes everything that it receives by TCP and UDP. {@code talk HOST PORT
 * CONNECTIONS PAUSE_MILLIS FILE} opens connections that send random bytes, compare the echo, pause
 * and begin again. When all are open, it sends a datagram every 10 ms. It ends when the file {@code
 * FILE.until} exists, and then writes to FILE:
 *
 * <pre>
 * N datagrams, L lost, E errors, longest silence T ms
 * N connections, B bytes, M broken, longest answer T ms
 * </pre>
 *
 * followed by the error of each broken connection, and by the numbers of the lost datagrams. FILE
 * is created empty when the first datagram comes back.
 */
public final class EchoPeer {
  private static final int MESSAGE_BYTES = 200;
  private static final int TIMEOUT_MILLIS = 120_000;
  private static final long DATAGRAM_INTERVAL_NANOS = 10_000_000;

  /** Time for the last echoes to arrive. */
  private static final int LINGER_MILLIS = 2_000;

  private final InetSocketAddress server;
  private final Path file;
  private final Path stopFile;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong longestAnswer = new AtomicLong();
  private final AtomicLong errors = new AtomicLong();
  private final AtomicLong longestSilence = new AtomicLong();

  /** The numbers of the datagrams that came back; read when the listener has ended. */
  private final BitSet answered = new BitSet();

  private EchoPeer(InetSocketAddress server, Path file) {
    this.server = server;
    this.file = file;
    stopFile = file.resolveSibling(file.getFileName() + ".until");
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    switch (args[0]) {
      case "answer" -> serve(Integer.parseInt(args[1]));
      case "talk" ->
          new EchoPeer(new InetSocketAddress(args[1], Integer.parseInt(args[2])), Path.of(args[5]))
              .run(Integer.parseInt(args[3]), Integer.parseInt(args[4]));
      default -> throw new IllegalArgumentException(args[0]);
    }
  }

  private static void serve(int port) throws IOException {
    Thread.ofPlatform().start(() -> echoDatagrams(port));
    try (ServerSocket server = new ServerSocket(port, 1024)) {
      while (true) {
        Socket socket = server.accept();
        Thread.ofVirtual().start(() -> echo(socket));
      }
    }
  }

  private static void echo(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      socket.getInputStream().transferTo(socket.getOutputStream());
    } catch (IOException _) {
      // the client reports the broken connection
    }
  }

  private static void echoDatagrams(int port) {
    try (DatagramSocket socket = new DatagramSocket(port, InetAddress.ofLiteral("0.0.0.0"))) {
      DatagramPacket packet = new DatagramPacket(new byte[MESSAGE_BYTES], MESSAGE_BYTES);
      while (true) {
        socket.receive(packet);
        socket.send(packet);
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private void run(int connections, int pauseMillis) throws IOException, InterruptedException {
    List<String> broken = Collections.synchronizedList(new ArrayList<>());
    List<Thread> threads = new ArrayList<>();
    CountDownLatch opening = new CountDownLatch(connections);
    for (int i = 0; i < connections; i++) {
      SplittableRandom random = new SplittableRandom(i);
      threads.add(
          Thread.ofVirtual()
              .start(
                  () -> {
                    try (Socket socket = connect(opening)) {
                      exchange(socket, random, pauseMillis);
                    } catch (IOException | InterruptedException e) {
                      broken.add(e.toString());
                    }
                  }));
    }
    opening.await();
    int sent = sendDatagrams();
    for (Thread thread : threads) {
      thread.join();
    }
    List<String> report = new ArrayList<>();
    report.add(
        "%d datagrams, %d lost, %d errors, longest silence %d ms"
            .formatted(sent, sent - answered.cardinality(), errors.get(), millis(longestSilence)));
    report.add(
        "%d connections, %d bytes, %d broken, longest answer %d ms"
            .formatted(connections, bytes.get(), broken.size(), millis(longestAnswer)));
    report.addAll(broken);
    report.add("lost: " + lost(sent));
    Path written = file.resolveSibling(file.getFileName() + ".new");
    Files.write(written, report);
    Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** The numbers of the lost datagrams, as ranges. */
  private List<String> lost(int sent) {
    List<String> ranges = new ArrayList<>();
    int first = answered.nextClearBit(0);
    while (first < sent) {
      int next = answered.nextSetBit(first);
      int end = next < 0 ? sent : next;
      ranges.add(first + "-" + (end - 1));
      first = answered.nextClearBit(end);
    }
    return ranges;
  }

  private static long millis(AtomicLong nanos) {
    return nanos.get() / 1_000_000;
  }

  /** Counts the latch down also if the connection fails. */
  private Socket connect(CountDownLatch opening) throws IOException {
    try {
      Socket socket = new Socket();
      socket.connect(server, TIMEOUT_MILLIS); // closes the socket if it fails
      return socket;
    } finally {
      opening.countDown();
    }
  }

  private void exchange(Socket socket, SplittableRandom random, int pauseMillis)
      throws IOException, InterruptedException {
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    InputStream in = socket.getInputStream();
    OutputStream out = socket.getOutputStream();
    byte[] message = new byte[MESSAGE_BYTES];
    while (!Files.exists(stopFile)) {
      random.nextBytes(message);
      long asked = System.nanoTime();
      out.write(message);
      byte[] answer = in.readNBytes(MESSAGE_BYTES);
      if (!Arrays.equals(message, answer)) {
        throw new IOException(answer.length + " bytes came back, and not what was sent");
      }
      longestAnswer.accumulateAndGet(System.nanoTime() - asked, Math::max);
      bytes.addAndGet(MESSAGE_BYTES);
      Thread.sleep(random.nextInt(2 * pauseMillis));
    }
  }

  /** Sends datagrams until the test ends; returns their number after the last echoes. */
  private int sendDatagrams() throws IOException, InterruptedException {
    int sent = 0;
    try (DatagramSocket socket = new DatagramSocket()) {
      // A connected socket reports ICMP errors.
      socket.connect(server);
      socket.setSoTimeout(LINGER_MILLIS);
      Thread listener = Thread.ofPlatform().start(() -> receiveEchoes(socket));
      long next = System.nanoTime();
      while (!Files.exists(stopFile)) {
        try {
          socket.send(
              new DatagramPacket(
                  ByteBuffer.allocate(Integer.BYTES).putInt(sent).array(), Integer.BYTES));
        } catch (IOException _) {
          errors.incrementAndGet();
        }
        sent++;
        next += DATAGRAM_INTERVAL_NANOS;
        LockSupport.parkNanos(next - System.nanoTime());
      }
      listener.join();
    }
    return sent;
  }

  private void receiveEchoes(DatagramSocket socket) {
    DatagramPacket packet = new DatagramPacket(new byte[MESSAGE_BYTES], MESSAGE_BYTES);
    long last = 0;
    while (true) {
      try {
        socket.receive(packet);
        long now = System.nanoTime();
        if (answered.isEmpty()) {
          createReportFile();
        } else {
          longestSilence.accumulateAndGet(now - last, Math::max);
        }
        answered.set(ByteBuffer.wrap(packet.getData()).getInt());
        last = now;
      } catch (SocketTimeoutException _) {
        if (Files.exists(stopFile)) {
          return;
        }
      } catch (IOException _) {
        errors.incrementAndGet();
      }
    }
  }

  private void createReportFile() throws IOException {
    Files.createFile(file);
  }
}
