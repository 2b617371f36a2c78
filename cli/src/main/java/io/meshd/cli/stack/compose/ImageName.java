package io.meshd.cli.stack.compose;

import io.meshd.api.Services;
import io.meshd.cli.service.ImageDigest;

/**
 * The name of an image in the one spelling by which names are compared: with a tag or digest, and
 * without Docker's own registry unless the name would then mean a process.
 */
record ImageName(String text) {
  static ImageName of(String image) {
    String name = ImageDigest.withTag(image.replaceFirst("^(docker\\.io/)?(library/)?", ""));
    return new ImageName(
        repository(name).equals(Services.TaskSpec.PROCESS) ? "docker.io/library/" + name : name);
  }

  static boolean isValid(String image) {
    return !repository(image).matches(".*[A-Z][^/]*")
        && image.matches("[\\w\\[][\\w.:/@+\\[\\]-]*");
  }

  private static String repository(String image) {
    return image.replaceFirst("(:[^/:@]*)?(@.*)?$", "");
  }

  String repository() {
    return repository(text);
  }

  /** Only for a name without a digest. */
  String tag() {
    return text.substring(text.lastIndexOf(':') + 1);
  }

  boolean hasDigest() {
    return text.contains("@");
  }

  /** Host and port; empty for Docker's own. */
  String registry() {
    String first = text.substring(0, Math.max(0, text.indexOf('/')));
    return first.matches(".*[.:].*|localhost") ? first : "";
  }

  /** Whether a reference is this name, with or without a digest. */
  boolean matches(String reference) {
    String other = of(reference).text;
    return other.equals(text) || other.startsWith(text + "@");
  }

  @Override
  public String toString() {
    return text;
  }
}
