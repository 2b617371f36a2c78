package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot of a connection or UDP session through a published port.
 *
 * @param port such as 8080/tcp, or 10.0.0.1:8080/tcp
 * @param service the port's service
 * @param backend null while no backend has accepted
 * @param state "connecting" or "open"; for UDP "answered" or "unanswered"; for a connection that
 *     has ended, the label of its {@link IngressCounter}
 * @param open false when it has ended
 */
public record ConnectionInfo(
    String port,
    String service,
    InetAddress client,
    int clientPort,
    @Nullable Backend backend,
    String state,
    boolean open,
    long ageMillis,
    long idleMillis) {}
