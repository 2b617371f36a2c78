package io.meshd.testcluster.build;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Edits a compiled project, whose package {@code a} is a module's code and {@code b} another's
 * tests.
 */
@Tag("core")
final class StaleClassesTest {
  private static final Map<String, String> SOURCES =
      Map.of(
          "a/Base", "public class Base { public int size() { return 1; } }",
          "a/Maker", "public class Maker { public static Base make() { return null; } }",
          "a/Limits", "public interface Limits { interface In { int MAX = 1; } }",
          "b/Child", "class Child extends a.Base {}",
          "b/Heir", "class Heir { int size = new Child().size(); }",
          "b/Chain", "class Chain { void run() { a.Maker.make().size(); } }",
          "b/Distant", "class Distant { Chain chain; Thread thread; }",
          "b/Twice", "import static a.Limits.In.MAX; interface Twice { int VALUE = 2 * MAX; }",
          "b/Inlined", "class Inlined { void run(int i) { switch (i) { case Twice.VALUE: } } }");

  @TempDir Path root;

  @BeforeEach
  void createProject() throws IOException {
    write("pom.xml", "<module>a</module><module>b</module>");
    write("a/pom.xml", "");
    write("b/pom.xml", "");
    for (Map.Entry<String, String> each : SOURCES.entrySet()) {
      write(source(each.getKey()), "package " + each.getKey().charAt(0) + "; " + each.getValue());
    }
    Path start = nextTick();
    compile();
    new StaleClasses(root).record(start);
  }

  @ParameterizedTest
  @CsvSource({
    "a/Base, return 1, return 2, Base",
    "a/Base, public int, private void help() {} public int, Base",
    "a/Base, int size, short size, Base Chain Child Heir Maker",
    "a/Base, class Base, class Base implements Cloneable, Base Chain Child Distant Heir Maker",
    "a/Limits, = 1, = 2, Inlined Limits Twice",
  })
  void editRemovesOnlyAffectedClasses(String name, String from, String to, String removed)
      throws IOException {
    assertEquals("", removed());
    edit(name, from, to);
    assertEquals(removed, removed());
  }

  @Test
  void deletedFileTakesItsNestedClassesAndUsers() throws IOException {
    Files.delete(root.resolve(source("a/Limits")));
    assertEquals("Inlined Limits Twice", removed());
    assertFalse(Files.exists(classFile("a/Limits$In")));
  }

  @Test
  void noticesFileThatIsDeletedAfterFailedBuild() throws IOException {
    edit("a/Maker", "null;", "null");
    Path start = nextTick();
    assertEquals("Maker", removed());
    new StaleClasses(root).record(start);
    Files.delete(root.resolve(source("a/Maker")));
    assertEquals("Chain Maker", removed());
  }

  @Test
  void newFileMayShadowAnotherType() throws IOException {
    write(source("b/Thread"), "package b; class Thread {}");
    assertEquals("Distant", removed());
  }

  @Test
  void changedPomRemovesEverything() throws IOException {
    write("b/pom.xml", "changed");
    assertEquals("Base Chain Child Distant Heir Inlined Limits Maker Twice", removed());
  }

  @Test
  void noticesConstantThatAnotherBuildCompiledAndAnEditUndid() throws IOException {
    edit("a/Limits", "= 1", "= 2");
    assertEquals("Inlined Limits Twice", removed());
    compile();
    edit("a/Limits", "= 2", "= 1");
    assertEquals("Inlined Limits Twice", removed());
  }

  @Test
  void noticesEditDuringBuild() throws IOException {
    Path start = nextTick();
    edit("a/Limits", "= 1", "= 2");
    new StaleClasses(root).record(start);
    assertEquals("Inlined Limits Twice", removed());
  }

  @Test
  void removesCopiesOfChangedAndDeletedResources() throws IOException {
    write("a/src/main/resources/same", "");
    nextTick();
    Path same = write("a/target/classes/same", "");
    Path changed = write("a/target/classes/changed", "");
    Path deleted = write("b/target/test-classes/deleted", "");
    write("a/src/main/resources/changed", "new");
    assertEquals("", removed());
    assertTrue(Files.exists(same));
    assertFalse(Files.exists(changed));
    assertFalse(Files.exists(deleted));
  }

  private String removed() throws IOException {
    new StaleClasses(root).remove();
    return missing().stream()
        .map(name -> name.substring(2))
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private List<String> missing() {
    return SOURCES.keySet().stream().filter(name -> !Files.exists(classFile(name))).toList();
  }

  /** Compiles the files without a class, as Maven does. */
  private void compile() {
    for (String module : List.of("a", "b")) {
      List<String> args =
          new ArrayList<>(
              List.of("-cp", output("a") + ":" + output("b"), "-d", "" + output(module)));
      missing().stream()
          .filter(name -> name.startsWith(module))
          .forEach(name -> args.add("" + root.resolve(source(name))));
      assertEquals(
          0,
          ToolProvider.getSystemJavaCompiler().run(null, null, null, args.toArray(String[]::new)));
    }
  }

  /** Keeps the modification time, as a file restored from a backup does. */
  private void edit(String name, String from, String to) throws IOException {
    Path file = root.resolve(source(name));
    FileTime modified = Files.getLastModifiedTime(file);
    Files.writeString(file, Files.readString(file).replace(from, to));
    Files.setLastModifiedTime(file, modified);
  }

  /** Returns a file that is newer than all others, however coarse the file system's clock is. */
  private Path nextTick() throws IOException {
    Path file = write("target/start", "0");
    long before = SourceFile.changedAt(file);
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> SourceFile.changedAt(Files.writeString(file, "1")) > before);
    return file;
  }

  private static String source(String name) {
    return (name.startsWith("a") ? "a/src/main/java/" : "b/src/test/java/") + name + ".java";
  }

  private Path output(String name) {
    return root.resolve(name.startsWith("a") ? "a/target/classes" : "b/target/test-classes");
  }

  private Path classFile(String name) {
    return output(name).resolve(name + ".class");
  }

  private Path write(String name, String text) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(requireNonNull(file.getParent()));
    return Files.writeString(file, text);
  }
}
