package io.meshd.daemon.observe.doctor;

import io.meshd.daemon.ingress.BindError;
import java.util.List;

/** Reports published ports that this node cannot bind, and which process holds them. */
final class PortCheck implements Check {
  @Override
  public void run(CheckContext context, Notes notes) {
    judge(context.bindErrors(), notes);
    if (notes.isEmpty()) {
      notes.ok("all published ports are bound (%d)".formatted(context.ports().size()));
    }
  }

  static void judge(List<BindError> errors, Notes notes) {
    for (BindError error : errors) {
      String service = error.serviceName();
      switch (error.clients()) {
        case ALL ->
            notes.error(
                "%s; service %s is not reachable at that address of this node"
                    .formatted(error.message(), service),
                "stop that process, or publish service %s on another port".formatted(service));
        case OF_OTHER_ADDRESSES, ON_LOOPBACK ->
            notes.note(
                "%s; service %s is reachable at this node's other addresses"
                    .formatted(error.message(), service),
                null);
        case NONE ->
            notes.note(
                "%s; service %s is reachable on the node that has that address"
                    .formatted(error.message(), service),
                null);
      }
    }
  }
}
