package io.meshd.api;

/** Compares versions of Docker's API, such as 1.41. */
public final class ApiVersion {
  private ApiVersion() {}

  public static String lower(String a, String b) {
    return isBefore(b, a) ? b : a;
  }

  /** Compares number by number; a missing or invalid one counts as 0. */
  public static boolean isBefore(String a, String b) {
    String[] left = a.split("\\.", -1);
    String[] right = b.split("\\.", -1);
    for (int i = 0; i < Math.max(left.length, right.length); i++) {
      if (part(left, i) != part(right, i)) {
        return part(left, i) < part(right, i);
      }
    }
    return false;
  }

  private static long part(String[] parts, int i) {
    if (i >= parts.length || !parts[i].matches("[0-9]+")) {
      return 0;
    }
    return parts[i].length() > 9 ? Long.MAX_VALUE : Long.parseLong(parts[i]);
  }
}
