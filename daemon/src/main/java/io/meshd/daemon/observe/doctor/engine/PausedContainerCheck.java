package io.meshd.daemon.observe.doctor.engine;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.TaskRecord;
import java.util.List;
import java.util.Objects;

/** Reports paused containers: their tasks count as running, and their clients hang. */
public record PausedContainerCheck(ExaminedNode here, List<String> taskIds) implements Check {
  @Override
  public void run(Notes notes) {
    for (String id : taskIds) {
      TaskRecord task = here.state().tasks().get(id);
      if (task != null) {
        notes
            .about("service", task.serviceName())
            .error(
                FindingCode.TASK_PAUSED,
                "service %s: the container of task %s is paused on %s, and responds to nothing"
                    .formatted(task.serviceName(), task.name(), here.hostname()),
                "run `docker unpause %s` on %s"
                    .formatted(
                        Objects.requireNonNullElse(task.status().containerId(), task.name()),
                        here.hostname()));
      }
    }
  }
}
