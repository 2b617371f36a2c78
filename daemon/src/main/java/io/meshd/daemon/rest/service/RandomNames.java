package io.meshd.daemon.rest.service;

import java.util.List;
import java.util.random.RandomGenerator;

/** Generates names for services without one, in Docker's manner: {@code calm_otter}. */
record RandomNames(RandomGenerator random) {
  private static final List<String> FIRST =
      List.of(
          "able", "bold", "brave", "bright", "calm", "clever", "cool", "eager", "fair", "fast",
          "fine", "fond", "glad", "keen", "kind", "lively", "loyal", "lucky", "merry", "neat",
          "noble", "proud", "quick", "quiet", "sharp", "shiny", "smart", "steady", "swift", "warm");
  private static final List<String> SECOND =
      List.of(
          "badger", "beaver", "bison", "crane", "curlew", "deer", "dolphin", "eagle", "falcon",
          "finch", "fox", "hare", "heron", "ibex", "jay", "kestrel", "lark", "lynx", "marten",
          "moose", "newt", "otter", "owl", "plover", "raven", "robin", "seal", "stork", "swan",
          "wren");

  String next() {
    return FIRST.get(random.nextInt(FIRST.size()))
        + "_"
        + SECOND.get(random.nextInt(SECOND.size()));
  }
}
