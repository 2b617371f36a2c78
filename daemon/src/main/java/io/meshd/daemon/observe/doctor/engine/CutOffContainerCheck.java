package io.meshd.daemon.observe.doctor.engine;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.CutOffContainer;
import java.util.List;

/** Reports the user's containers that have lost their address on an overlay. */
public record CutOffContainerCheck(List<CutOffContainer> containers) implements Check {
  @Override
  public void run(Notes notes) {
    for (CutOffContainer container : containers) {
      notes
          .about("container", container.name())
          .error(FindingCode.CONTAINER_CUT_OFF, container.text(), container.fix());
    }
  }
}
