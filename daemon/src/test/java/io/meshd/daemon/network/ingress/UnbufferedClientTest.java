package io.meshd.daemon.network.ingress;

import org.junit.jupiter.api.Tag;

/** Runs the same tests while other clients hold all buffers. */
@Tag("root")
class UnbufferedClientTest extends IngressClientTest {
  @Override
  Ingress openIngress(TwoNamespaces in) throws Exception {
    return in.open(1000, 1);
  }
}
