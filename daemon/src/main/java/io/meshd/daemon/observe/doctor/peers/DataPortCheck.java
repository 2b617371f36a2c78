package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.api.Swarm;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;

/**
 * Reports a data path port that tasks' UDP sockets can get as their source port. It is only a note,
 * because the port cannot be changed, and a warning would fail every run of doctor.
 */
public record DataPortCheck(int port) implements Check {

  @Override
  public void run(Notes notes) {
    String warning = Swarm.dataPathPortWarning(port);
    if (warning != null) {
      notes.note(
          FindingCode.DATA_PORT_EPHEMERAL,
          warning,
          ("give container services that depend on UDP egress --sysctl net.ipv4.ip_local_reserved_ports=%d;"
                  + " only a new cluster can have a lower port")
              .formatted(port));
    }
  }
}
