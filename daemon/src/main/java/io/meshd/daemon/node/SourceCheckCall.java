package io.meshd.daemon.node;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.tasks.container.SourceContents;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The call by which a manager asks a node whether the sources of some mounts have data. */
final class SourceCheckCall {
  enum Verdict {
    /** Every source exists, and is not empty. */
    PRESENT,
    MISSING,
    EMPTY,
    /** The node cannot read a source. */
    UNKNOWN
  }

  /** {@code detail}: the source that is missing or empty, or why the verdict is unknown. */
  record Result(Verdict verdict, String detail) {}

  private static final NodeCall<Source[]> CALL =
      NodeCall.of(Routes.Access.MANAGERS, "sources").withJson(Source[].class);

  private final SourceContents contents;
  private final NodeCall.Document<Source[], Result> nodes;

  SourceCheckCall(ClusterAccess cluster, Engine engine) {
    contents = new SourceContents(engine);
    nodes = new NodeCall.Document<>(cluster, CALL, new TypeReference<>() {}, this::check);
  }

  void addTo(Routes routes) {
    nodes.addTo(routes);
  }

  /** The result for the first source without data. */
  private Result check(Source @Nullable [] sources) {
    if (sources == null || Arrays.stream(sources).anyMatch(Objects::isNull)) {
      throw new ApiException(400, "invalid request: expected a list of sources");
    }
    for (Source source : sources) {
      try {
        Verdict verdict =
            switch (contents.of(source)) {
              case DATA -> Verdict.PRESENT;
              case EMPTY -> Verdict.EMPTY;
              case MISSING -> Verdict.MISSING;
            };
        if (verdict != Verdict.PRESENT) {
          return new Result(verdict, source.describe());
        }
      } catch (IOException e) {
        return new Result(
            Verdict.UNKNOWN, "cannot read %s: %s".formatted(source.describe(), e.getMessage()));
      }
    }
    return new Result(Verdict.PRESENT, "");
  }
}
