package io.meshd.testcluster.docker;

import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Device;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import io.meshd.testcluster.harness.NodeMeshctl;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.Container;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/** A node that is a container of Debian, with meshd as first process and a Docker Engine. */
final class MeshdContainer extends GenericContainer<MeshdContainer> {
  /**
   * Start script of the container. Docker mounts /proc/sys and /sys/fs/cgroup read-only unless a
   * container is privileged, so they are remounted. The first processes move to a cgroup of their
   * own, or the inner Engine could make none below (cgroups(7), "no internal processes"). Files
   * that a killed Engine left would look like a running one.
   */
  private static final String START_SCRIPT =
      """
      mount -o remount,rw /proc/sys && mount -o remount,rw /sys/fs/cgroup || exit 1
      mkdir -p /sys/fs/cgroup/first
      for process in $(cat /sys/fs/cgroup/cgroup.procs); do
        echo $process >/sys/fs/cgroup/first/cgroup.procs
      done 2>/dev/null
      rm -rf /run/docker /run/docker.pid /run/containerd
      dockerd --userland-proxy-path "$(command -v docker-proxy)" >/var/log/dockerd.log 2>&1 &
      exec meshd
      """;

  private final String name;

  /** Root directory of the node whose Docker Engine runs this container, relative to /proc. */
  private final Path engineRoot;

  MeshdContainer(String image, String name, Network underlay, Path engineRoot) {
    super(DockerImageName.parse(image));
    this.name = name;
    this.engineRoot = Path.of("/proc").relativize(engineRoot);
    withNetwork(underlay);
    withCommand("sh", "-c", START_SCRIPT);
    withEnv("MESHD_OPTS", "-XX:TieredStopAtLevel=1");
    waitingFor(Wait.forLogMessage(".* ready in .*", 1).withStartupTimeout(Duration.ofMinutes(5)));
    withCreateContainerCmdModifier(
        create -> {
          HostConfig host = create.getHostConfig();
          if (host == null) {
            throw new IllegalStateException("a container without a HostConfig");
          }
          // The image layers of the inner Engine need a volume: overlayfs cannot lie on overlayfs.
          Mount layers = new Mount().withType(MountType.VOLUME).withTarget("/var/lib/docker");
          create
              .withHostName(name)
              .withHostConfig(
                  host.withCapAdd(Capability.NET_ADMIN, Capability.SYS_ADMIN)
                      .withDevices(new Device("rwm", "/dev/net/tun", "/dev/net/tun"))
                      .withSecurityOpts(List.of("seccomp=unconfined", "apparmor=unconfined"))
                      .withMounts(List.of(layers)));
        });
  }

  /** Replaces the image's Engine with the programs in a directory, as {@code up --engine} does. */
  void useEngine(Path programs) {
    withFileSystemBind(programs.toString(), programs.toString(), BindMode.READ_ONLY);
    withEnv("PATH", programs + ":/usr/sbin:/usr/bin:/sbin:/bin");
  }

  String name() {
    return name;
  }

  /** Address on the network of the containers. */
  String address() {
    return getContainerInfo().getNetworkSettings().getNetworks().values().stream()
        .map(network -> String.valueOf(network.getIpAddress()))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the output of a command in the container, and fails if the command does. */
  String run(String... command) {
    Container.ExecResult result = tryRun(command);
    if (result.getExitCode() != 0) {
      throw new AssertionError(
          name
              + ": "
              + String.join(" ", command)
              + " ended with "
              + result.getExitCode()
              + "\n"
              + result.getStdout()
              + result.getStderr());
    }
    return result.getStdout().strip();
  }

  Container.ExecResult tryRun(String... command) {
    try {
      return execInContainer(command);
    } catch (IOException e) {
      throw new IllegalStateException(name + " has no answer to " + List.of(command), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /**
   * Returns the output of a meshctl command, and fails if the command does. The command runs in
   * this JVM: in the container, without the package's caches, it takes a second of processor time.
   */
  String meshctl(String... words) {
    Long pid = getCurrentContainerInfo().getState().getPidLong();
    try {
      // The container's process as the node of its Engine sees it: its root is the container's.
      Path process =
          Files.writeString(Files.createTempFile(name, ".pid"), engineRoot + "/proc/" + pid);
      try {
        return new NodeMeshctl(process).run(600, "", words).orFail().strip();
      } finally {
        Files.delete(process);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
