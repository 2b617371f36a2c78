package io.meshd.daemon.cluster.control;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeCallTest {

  @ParameterizedTest
  @CsvSource({
    "0, 404, its own error",
    "1, 404, meshd on host1 is too old for this request",
    "1, 503, its own error"
  })
  void namesNodeThatIsTooOldForCall(int formatsBehind, int status, String message) {
    NodeRecord node = requireNonNull(TestCluster.of(1).state().nodes().get("n1"));
    int since = CommandFormat.of(node.description()) + formatsBehind;
    NodeCall<String> call =
        NodeCall.of(Routes.Access.MANAGERS, "new", since).withJson(String.class);
    NodeReader refusing =
        (_, target, _) -> {
          assertEquals("/mesh/v1/local/new?ask=ImFiIg", target);
          throw new IOException("its own error", new ApiException(status, "its own error"));
        };

    IOException error =
        assertThrows(IOException.class, () -> call.open(refusing, node, "ab", NodeReader.LIMIT));

    assertEquals(message, error.getMessage());
  }
}
