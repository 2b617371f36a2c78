package io.meshd.dataplane.sys;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one list of what a component has opened. Starts its parts in that order, and closes them in
 * the opposite one.
 */
public final class OpenParts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OpenParts.class);

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final List<Runnable> starts = new ArrayList<>();

  public synchronized <T extends AutoCloseable> T add(T part) {
    opened.push(part);
    return part;
  }

  public synchronized <T extends AutoCloseable> T add(T part, Consumer<T> start) {
    starts.add(() -> start.accept(part));
    return add(part);
  }

  public synchronized void start() {
    starts.forEach(Runnable::run);
  }

  @Override
  public synchronized void close() {
    while (!opened.isEmpty()) {
      AutoCloseable part = opened.pop();
      try {
        part.close();
      } catch (Exception e) {
        LOG.warn("cannot close {}: {}", part.getClass().getSimpleName(), e.toString());
      }
    }
  }
}
