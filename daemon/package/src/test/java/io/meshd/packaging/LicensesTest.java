package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Collects the license of one library. PackageTest checks the result for the real ones. */
class LicensesTest {
  @TempDir Path root;

  private void collect(String license, String entry) throws IOException {
    Path module = root.resolve("daemon/package");
    Files.createDirectories(module.resolve("licenses"));
    Files.writeString(root.resolve("LICENSE"), "Apache License");
    Path jar = Files.createDirectories(root.resolve("org/example/lib/1.0")).resolve("lib-1.0.jar");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
      zip.putNextEntry(new ZipEntry(entry));
      zip.write("the text".getBytes(StandardCharsets.UTF_8));
    }
    Path target = Files.createDirectories(module.resolve("target"));
    Files.writeString(target.resolve("classpath"), jar.toString());
    Files.writeString(
        target.resolve("bom.json"),
        """
        {"components": [{"group": "org.example", "name": "lib", "version": "1.0",
          "purl": "pkg:maven/org.example/lib@1.0?type=jar", "licenses": [%s]}]}
        """
            .formatted(license.isEmpty() ? "" : "{\"license\": {\"id\": \"" + license + "\"}}"));
    Licenses.write(module, Path.of(System.getProperty("java.home")), root.resolve("out"));
  }

  @Test
  void copiesTheTextOfAJar() throws IOException {
    collect("MIT", "META-INF/LICENSE.txt");
    assertEquals(
        "the text", Files.readString(root.resolve("out/licenses/org.example/lib.LICENSE.txt")));
    assertTrue(
        Files.readString(root.resolve("out/licenses/README")).contains("org.example:lib MIT"));
  }

  @Test
  void refusesLibraryWithoutKnownLicenseOrItsText() {
    assertRefused("has no known license", "", "META-INF/LICENSE");
    assertRefused("has no known license", "GPL-3.0-only", "META-INF/LICENSE");
    assertRefused("has no text of its license MIT", "MIT", "META-INF/NOTICE");
  }

  private void assertRefused(String reason, String license, String entry) {
    String message =
        String.valueOf(assertThrows(IOException.class, () -> collect(license, entry)).getMessage());
    assertTrue(message.startsWith("org.example:lib " + reason), message);
  }
}
