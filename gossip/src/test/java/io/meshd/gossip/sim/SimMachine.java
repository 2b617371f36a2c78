package io.meshd.gossip.sim;

import io.meshd.gossip.spi.GossipTransport;
import io.meshd.gossip.spi.Receiver;
import io.meshd.gossip.spi.Timers;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Message;
import io.meshd.gossip.wire.StreamMessage;
import io.meshd.gossip.wire.WireException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A machine of the simulated network: clock and transport of the member that runs on it. It can be
 * slow, paused as by SIGSTOP, or killed; after a kill it can run another member.
 */
public final class SimMachine implements Timers, GossipTransport {
  private static final int MAX_DATAGRAM_BYTES = 1232;
  private static final int CRC_AND_COMPOUND_BYTES = 5 + 2;
  private static final int IP_UDP_BYTES = 28;

  /** Headers of a stream without its payload: handshake, acks and end. */
  private static final int STREAM_BYTES = 7 * 40;

  /** Delay of a TCP segment that is lost once. */
  private static final long RETRANSMIT_NANOS = 200_000_000;

  private final SimNetwork network;
  private final Address address;
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private @Nullable Receiver receiver;
  private long extraDelay;
  private boolean paused;

  /** Counts the kills; tasks scheduled before a kill do not run after it. */
  private int kills;

  private long datagrams;
  private long bytes;
  private int largest;

  SimMachine(SimNetwork network, Address address) {
    this.network = network;
    this.address = address;
  }

  /** Runs a member on this machine from now on. */
  public void run(Receiver receiver) {
    this.receiver = receiver;
  }

  public Address address() {
    return address;
  }

  /** Delays all packets and answers of this machine. */
  public void slow(Duration extraDelay) {
    this.extraDelay = extraDelay.toNanos();
  }

  /** Stops all tasks until {@link #resume}; incoming packets wait. */
  public void pause() {
    paused = true;
  }

  public void resume() {
    paused = false;
    while (!paused && !deferred.isEmpty()) {
      deferred.removeFirst().run();
    }
  }

  /** Ends the member without telling the others; the machine refuses streams from now on. */
  public void kill() {
    kills++;
    receiver = null;
    paused = false;
    deferred.clear();
  }

  /** Number of datagrams sent. */
  public long datagrams() {
    return datagrams;
  }

  /** Bytes sent, with IP, UDP and TCP headers. */
  public long bytes() {
    return bytes;
  }

  /** Size of the largest datagram sent, without IP and UDP headers. */
  public int largest() {
    return largest;
  }

  @Override
  public long nanos() {
    return network.time.nanos();
  }

  @Override
  public Timer after(long nanos, Runnable task) {
    VirtualTime.Event event = schedule(nanos, task);
    return () -> event.cancelled = true;
  }

  /** Schedules a task that waits while the machine is paused, and is dropped by a kill. */
  private VirtualTime.Event schedule(long nanos, Runnable task) {
    int killsBefore = kills;
    VirtualTime.Event[] self = new VirtualTime.Event[1];
    self[0] = network.time.after(nanos, () -> runUnlessKilled(killsBefore, self, task));
    return self[0];
  }

  private void runUnlessKilled(int killsBefore, VirtualTime.Event[] event, Runnable task) {
    if (killsBefore != kills || event[0].cancelled) {
      return;
    }
    if (paused) {
      deferred.add(() -> runUnlessKilled(killsBefore, event, task));
    } else {
      task.run();
    }
  }

  @Override
  public int room() {
    return MAX_DATAGRAM_BYTES - CRC_AND_COMPOUND_BYTES;
  }

  @Override
  public void send(Address to, List<byte[]> messages, boolean crc) {
    byte[] datagram = network.packets.encode(messages, crc);
    datagrams++;
    bytes += datagram.length + IP_UDP_BYTES;
    largest = Math.max(largest, datagram.length);
    SimMachine target = network.machineAt(to);
    if (target != null && !network.lost() && network.reaches(address, to)) {
      target.schedule(network.delay() + target.extraDelay, () -> target.receive(address, datagram));
    }
  }

  private void receive(Address from, byte[] datagram) {
    Receiver to = receiver;
    if (to != null) {
      List<Message> messages;
      try {
        messages = network.packets.decode(datagram);
      } catch (WireException e) {
        throw new IllegalStateException("a member sent a packet that cannot be decoded", e);
      }
      to.packet(from, messages);
    }
  }

  @Override
  public void request(Address to, StreamMessage request, long timeoutNanos, Answer answer) {
    new Stream(to, request, timeoutNanos, answer);
  }

  /** A stream as TCP carries it: packet loss only delays it, and a cut makes it time out. */
  private final class Stream {
    private final Address to;
    private final Answer answer;
    private final VirtualTime.Event timeout;
    private boolean open = true;

    Stream(Address to, StreamMessage request, long timeoutNanos, Answer answer) {
      this.to = to;
      this.answer = answer;
      timeout = schedule(timeoutNanos, () -> end("timed out"));
      SimMachine target = network.machineAt(to);
      if (target != null && bothWays()) {
        // The request follows the handshake, which takes one way there and one back.
        long there = oneWayDelay() + oneWayDelay() + oneWayDelay() + target.extraDelay;
        if (target.receiver == null) {
          schedule(there, this::refuse);
        } else {
          count(request);
          target.schedule(there, () -> arrive(target, request));
        }
      }
    }

    private void arrive(SimMachine target, StreamMessage request) {
      Receiver receiver = target.receiver;
      if (!open || !bothWays() || receiver == null) {
        return;
      }
      StreamMessage reply = receiver.stream(request);
      if (reply == null) {
        schedule(oneWayDelay(), () -> end("closed"));
      } else {
        target.count(reply);
        schedule(oneWayDelay() + extraDelay, () -> end(reply));
      }
    }

    private boolean bothWays() {
      return network.reaches(address, to) && network.reaches(to, address);
    }

    private long oneWayDelay() {
      return network.delay() + (network.lost() ? RETRANSMIT_NANOS : 0);
    }

    private void end(StreamMessage reply) {
      if (open && bothWays()) {
        close();
        answer.received(reply);
      }
    }

    private void end(String reason) {
      if (open) {
        close();
        answer.failed(reason);
      }
    }

    private void refuse() {
      if (open) {
        close();
        answer.refused();
      }
    }

    private void close() {
      open = false;
      timeout.cancelled = true;
    }
  }

  private void count(StreamMessage message) {
    bytes += STREAM_BYTES + network.streams.encode(message).length;
  }
}
