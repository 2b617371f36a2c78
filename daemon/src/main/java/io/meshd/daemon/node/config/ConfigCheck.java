package io.meshd.daemon.node.config;

import io.meshd.api.tls.CertifiedKey;
import io.meshd.api.tls.PemFile;
import io.meshd.api.tls.TlsFiles;
import io.meshd.daemon.host.socket.PortHolder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/**
 * Tests for {@code --check} what no single value shows: directories and addresses exist here, no
 * two keys use the same port, no other program serves there, and the TLS files are usable. A meshd
 * may run beside the check.
 */
final class ConfigCheck {
  private static final int NAME_MAX = 255;

  private ConfigCheck() {}

  /**
   * Checks the configuration. Changes nothing and accepts no connections.
   *
   * @throws StartupException naming the key whose value meshd could not use
   */
  static void check(MeshdConfig config) throws StartupException {
    checkDirectory(ConfigKey.DATA_DIR, config.dataDir());
    checkDirectory(ConfigKey.RUN_DIR, config.runDir());
    Map<ConfigKey, InetSocketAddress> listeners = new EnumMap<>(ConfigKey.class);
    listeners.put(ConfigKey.GOSSIP_PORT, new InetSocketAddress(config.gossipPort()));
    listeners.put(ConfigKey.LISTEN_ADDR, config.listenAddr());
    if (config.healthAddr() != null) {
      listeners.put(ConfigKey.HEALTH_ADDR, config.healthAddr());
    }
    if (config.metricsAddr() != null) {
      listeners.put(ConfigKey.METRICS_ADDR, config.metricsAddr());
    }
    if (config.pageAddr() != null) {
      listeners.put(ConfigKey.PAGE_ADDR, config.pageAddr());
    }
    if (config.apiAddr() != null) {
      listeners.put(ConfigKey.API_ADDR, config.apiAddr());
      checkTls(config.tlsFiles());
    }
    for (var one : listeners.entrySet()) {
      checkLocal(one.getKey(), one.getValue().getAddress());
      for (var other : listeners.entrySet()) {
        if (one.getKey().compareTo(other.getKey()) < 0
            && collide(one.getValue(), other.getValue())) {
          throw new StartupException(
              "%s and %s have the same port, %d: choose another for one of them"
                  .formatted(one.getKey().key(), other.getKey().key(), one.getValue().getPort()));
        }
      }
      // The other two are open only in a cluster. A Docker Swarm may have them before.
      if (one.getKey() != ConfigKey.GOSSIP_PORT && one.getKey() != ConfigKey.LISTEN_ADDR) {
        checkFree(one.getKey(), one.getValue());
      }
    }
  }

  private static void checkTls(TlsFiles files) throws StartupException {
    try {
      var _ = files.load(Instant.now());
      CertifiedKey.of(PemFile.read(files.cert()), PemFile.read(files.key())).requireForServers();
    } catch (IOException e) {
      throw new StartupException("api-addr needs tlscacert, tlscert and tlskey: " + e.getMessage());
    }
  }

  private static void checkFree(ConfigKey key, InetSocketAddress address) throws StartupException {
    InetAddress ip = address.getAddress();
    Optional<PortHolder> holder =
        PortHolder.serving(
            "tcp", ip.isAnyLocalAddress() ? null : ip.getHostAddress(), address.getPort());
    if (holder.isPresent() && !holder.get().name().equals("meshd")) {
      throw new StartupException(
          "%s needs another port: %s is listening on %d"
              .formatted(key.key(), holder.get(), address.getPort()));
    }
  }

  private static void checkDirectory(ConfigKey key, Path directory) throws StartupException {
    for (Path name : directory) {
      if (ConfigLimits.bytes(name.toString()) > NAME_MAX) {
        throw new StartupException(
            "%s must have names of at most %d bytes, not \"%s\""
                .formatted(key.key(), NAME_MAX, name));
      }
    }
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw new StartupException(key.key() + " must be a directory, but " + directory + " is not");
    }
  }

  private static void checkLocal(ConfigKey key, InetAddress address) throws StartupException {
    String error = LocalAddress.bindError(address);
    if (error != null) {
      throw new StartupException(
          "%s must be an address of this machine, not %s (%s)"
              .formatted(key.key(), address.getHostAddress(), error));
    }
  }

  private static boolean collide(InetSocketAddress a, InetSocketAddress b) {
    return a.getPort() == b.getPort()
        && (a.getAddress().isAnyLocalAddress()
            || b.getAddress().isAnyLocalAddress()
            || a.getAddress().equals(b.getAddress()));
  }
}
