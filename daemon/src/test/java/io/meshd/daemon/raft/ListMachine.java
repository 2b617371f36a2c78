package io.meshd.daemon.raft;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Stores every entry as text, and answers with their number. */
final class ListMachine implements ReplicatedLog.Machine {
  private final List<String> entries = new ArrayList<>();
  private WeakReference<byte[]> lastImage = new WeakReference<>(null);

  @Override
  public synchronized byte[] apply(byte[] entry) {
    entries.add(new String(entry, StandardCharsets.UTF_8));
    return Integer.toString(entries.size()).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public synchronized ReplicatedLog.Image image() {
    byte[] state = String.join("\n", entries).getBytes(StandardCharsets.UTF_8);
    lastImage = new WeakReference<>(state);
    return out -> out.write(state);
  }

  @Override
  public synchronized void restore(InputStream in) throws IOException {
    byte[] snapshot = in.readAllBytes();
    entries.clear();
    if (snapshot.length > 0) {
      entries.addAll(List.of(new String(snapshot, StandardCharsets.UTF_8).split("\n", -1)));
    }
  }

  synchronized boolean lastImageIsFreed() {
    return lastImage.refersTo(null);
  }

  synchronized List<String> entries() {
    return List.copyOf(entries);
  }
}
