package io.meshd.packaging;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Collects the licenses and notices of the bundled libraries, and completes the SBOM that Maven has
 * made. A library's texts come from its JAR and from {@code licenses/GROUP}, which has those that
 * its project publishes only with its sources.
 */
public final class Licenses {
  private static final String APACHE = "Apache-2.0";
  private static final String OWN_GROUP = "io.meshd";

  /** SPDX IDs of the licenses under which meshd may bundle a library. */
  private static final Set<String> KNOWN = Set.of(APACHE, "MIT", "BSD-3-Clause", "EPL-2.0");

  /** Licenses by group, where a POM has only a name such as "BSD", or none. */
  private static final Map<String, String> READ_BY_HAND =
      Map.ofEntries(
          Map.entry("com.google.re2j", "BSD-3-Clause"),
          Map.entry("org.bouncycastle", "MIT"),
          Map.entry(OWN_GROUP, APACHE));

  private static final Pattern TEXT = Pattern.compile("(?i)META-INF/[^/]*(LICEN[CS]E|NOTICE)[^/]*");
  private static final ObjectMapper JSON = new ObjectMapper();

  private Licenses() {}

  /** Runs {@code Licenses MODULE JDK TO}: writes {@code sbom.cdx.json} and {@code licenses/}. */
  public static void main(String[] arguments) throws IOException {
    write(Path.of(arguments[0]), Path.of(arguments[1]), Path.of(arguments[2]));
  }

  /**
   * @param module daemon/package, after Maven has written its class path and SBOM
   * @throws IOException if a library has no known license, or its text is missing
   */
  static void write(Path module, Path jdk, Path to) throws IOException {
    Path bom = module.resolve("target/bom.json");
    if (Files.notExists(bom)) {
      throw new IOException(
          bom + " is missing: run ./mvnw package -DskipTests, without --offline and -Dunchecked");
    }
    JsonNode sbom = JSON.readTree(bom.toFile());
    ArrayNode components = sbom.withArrayProperty("components");
    Path texts = to.resolve("licenses");
    copy(module.resolve("../../LICENSE"), texts.resolve(APACHE + ".txt"));
    copyTree(module.resolve("licenses"), texts);
    Set<String> index = new TreeSet<>();
    for (String entry :
        Files.readString(module.resolve("target/classpath")).strip().split(":", -1)) {
      Path jar = Path.of(entry);
      if (Files.isRegularFile(jar) && !jar.getFileName().toString().startsWith("meshd-")) {
        index.add(collect(jar, componentOf(jar, components), module, texts));
      }
    }
    for (JsonNode component : components) {
      String license = licenseOf(component);
      ((ObjectNode) component).remove("hashes"); // CacheableJar rewrites some of the JARs
      ((ObjectNode) component)
          .putArray("licenses")
          .addObject()
          .putObject("license")
          .put("id", license);
    }
    components.add(runtime(jdk));
    JSON.writerWithDefaultPrettyPrinter().writeValue(to.resolve("sbom.cdx.json").toFile(), sbom);
    Files.writeString(
        texts.resolve("README"),
        """
        The libraries in /usr/lib/meshd, with their licenses. Maven Central has their sources.
        Their license texts and notices are in the directory of their group, and in Apache-2.0.txt.
        Those of the Java runtime are in /usr/lib/meshd/runtime/legal.

        %s
        """
            .formatted(String.join("\n", index)));
  }

  private static JsonNode componentOf(Path jar, ArrayNode components) throws IOException {
    for (JsonNode component : components) {
      String group = component.path("group").asText().replace('.', '/');
      Path place =
          Path.of(group, component.path("name").asText(), component.path("version").asText());
      if (jar.toString().contains("/" + place + "/")) {
        return component;
      }
    }
    throw new IOException(jar.getFileName() + " is not in the SBOM: build without --offline");
  }

  private static String licenseOf(JsonNode component) throws IOException {
    String byHand = READ_BY_HAND.get(component.path("group").asText());
    List<String> declared =
        byHand == null ? component.path("licenses").findValuesAsText("id") : List.of(byHand);
    return declared.stream()
        .filter(KNOWN::contains)
        .findFirst()
        .orElseThrow(
            () ->
                new IOException(
                    "%s has no known license: its POM has %s, and Licenses.java allows %s"
                        .formatted(
                            name(component), component.path("licenses"), new TreeSet<>(KNOWN))));
  }

  /** Copies the texts of a JAR, and returns its line of the index. */
  private static String collect(Path jar, JsonNode component, Path module, Path texts)
      throws IOException {
    String license = licenseOf(component);
    String group = component.path("group").asText();
    boolean hasText =
        license.equals(APACHE) || Files.isDirectory(module.resolve("licenses/" + group));
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry :
          zip.stream().filter(each -> TEXT.matcher(each.getName()).matches()).toList()) {
        String file =
            component.path("name").asText() + "." + Path.of(entry.getName()).getFileName();
        try (InputStream text = zip.getInputStream(entry)) {
          Files.write(
              Files.createDirectories(texts.resolve(group)).resolve(file), text.readAllBytes());
        }
        hasText |= file.contains("LICEN");
      }
    }
    if (!hasText) {
      throw new IOException(
          "%s has no text of its license %s: put it into daemon/package/licenses/%s"
              .formatted(name(component), license, group));
    }
    return "%s %s %s"
        .formatted(
            name(component), license, component.path("purl").asText().replaceFirst("\\?.*", ""));
  }

  private static String name(JsonNode component) {
    return component.path("group").asText() + ":" + component.path("name").asText();
  }

  private static ObjectNode runtime(Path jdk) throws IOException {
    Properties release = new Properties();
    try (Reader file = Files.newBufferedReader(jdk.resolve("release"))) {
      release.load(file);
    }
    String version = release.getProperty("JAVA_VERSION", "").replace("\"", "");
    ObjectNode runtime =
        JSON.createObjectNode()
            .put("type", "platform")
            .put("name", "openjdk")
            .put("version", version)
            .put("publisher", release.getProperty("IMPLEMENTOR", "").replace("\"", ""))
            .put("purl", "pkg:generic/openjdk@" + version);
    runtime
        .putArray("licenses")
        .addObject()
        .put("expression", "GPL-2.0-only WITH Classpath-exception-2.0");
    return runtime;
  }

  private static void copyTree(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.getParent());
    Files.copy(from, to, StandardCopyOption.REPLACE_EXISTING);
  }
}
