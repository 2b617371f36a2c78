package io.meshd.dataplane.loop;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an event loop alive when a channel throws an {@link Error}, such as OutOfMemoryError.
 * Netty's own handler passes it on, which ends the loop with all its channels. What was being read
 * may be lost, as on the network.
 */
final class ErrorProofIoHandler implements IoHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorProofIoHandler.class);
  private static final long LOG_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final IoHandler handler;
  private long errors;
  private long logged;

  private ErrorProofIoHandler(IoHandler handler) {
    this.handler = handler;
  }

  static IoHandlerFactory factory(IoHandlerFactory handlers) {
    return executor -> new ErrorProofIoHandler(handlers.newHandler(executor));
  }

  @Override
  public int run(IoHandlerContext context) {
    try {
      return handler.run(context);
    } catch (Error e) {
      errors++;
      long now = System.nanoTime();
      if (errors == 1 || now - logged > LOG_NANOS) {
        logged = now;
        LOG.error(
            "failed to read from a socket ({} failures since startup); its event loop keeps running",
            errors,
            e);
      }
      return 0;
    }
  }

  @Override
  public void initialize() {
    handler.initialize();
  }

  @Override
  public void prepareToDestroy() {
    handler.prepareToDestroy();
  }

  @Override
  public void destroy() {
    handler.destroy();
  }

  @Override
  public IoRegistration register(IoHandle handle) throws Exception {
    return handler.register(handle);
  }

  @Override
  public void wakeup() {
    handler.wakeup();
  }

  @Override
  public boolean isCompatible(Class<? extends IoHandle> handleType) {
    return handler.isCompatible(handleType);
  }
}
