package io.meshd.packaging;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.lang.constant.ClassDesc;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies a JAR so that the JVM can keep its classes in its AOT cache:
 *
 * <ul>
 *   <li>without signatures (JAR File Specification, "Signed JAR File"), which the JVM would also
 *       check at every start;
 *   <li>with stack maps in classes that were compiled for Java 5 or earlier. The JVM parses and
 *       verifies such classes at every start, by a slow method.
 * </ul>
 *
 * <p>With the original JARs and a cache trained on them, {@code meshctl service ls -q} took 423
 * instead of 300 ms of CPU time, and the start of a meshd outside a swarm 730 instead of 510 ms and
 * 10 MiB more memory. {@code PackageTest} fails if these classes are missing from the caches.
 */
public final class CacheableJar {
  /** Java 6's class file version, the first with stack maps. The JVM caches no older classes. */
  private static final int FIRST_CACHED = ClassFile.JAVA_6_VERSION;

  /** The first version that the JVM refuses to load without correct stack maps. */
  private static final int WRITTEN = ClassFile.JAVA_7_VERSION;

  private CacheableJar() {}

  /** Runs {@code CacheableJar FROM TO}. The same JAR always gives the same bytes. */
  public static void main(String[] arguments) throws IOException {
    Path to = Path.of(arguments[1]);
    Path incomplete = to.resolveSibling(to.getFileName() + ".new");
    Files.copy(Path.of(arguments[0]), incomplete, StandardCopyOption.REPLACE_EXISTING);
    try (FileSystem jar = FileSystems.newFileSystem(incomplete)) {
      Path folder = jar.getPath("META-INF");
      for (Path signature : signatures(folder)) {
        Files.delete(signature);
      }
      withoutDigests(folder.resolve("MANIFEST.MF"));
      withStackMaps(jar.getPath("/"));
    }
    Files.move(incomplete, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private static List<Path> signatures(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toString().matches(".*\\.(SF|DSA|RSA|EC)")).toList();
    }
  }

  /** Removes the digests of single files from the manifest; its main section stays. */
  private static void withoutDigests(Path file) throws IOException {
    FileTime time = Files.getLastModifiedTime(file);
    Manifest manifest;
    try (InputStream in = Files.newInputStream(file)) {
      manifest = new Manifest(in);
    }
    manifest.getEntries().clear();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    manifest.write(text);
    Files.write(file, text.toByteArray());
    Files.setLastModifiedTime(file, time);
  }

  private static void withStackMaps(Path root) throws IOException {
    // A stack map names the common class of the values that two branches leave, hence the resolver.
    ClassFile format =
        ClassFile.of(
            ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(type -> open(root, type))
                    .orElse(ClassHierarchyResolver.defaultResolver())
                    .cached()));
    // Copies code by instruction: a method that is passed on whole would get no new stack map.
    ClassTransform renewal =
        ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
            .andThen(
                (renewed, part) ->
                    renewed.with(
                        part instanceof ClassFileVersion ? ClassFileVersion.of(WRITTEN, 0) : part));
    for (Path file : classes(root)) {
      byte[] bytes = Files.readAllBytes(file);
      if (version(bytes) < FIRST_CACHED) {
        FileTime time = Files.getLastModifiedTime(file);
        Files.write(file, format.transformClass(format.parse(bytes), renewal));
        Files.setLastModifiedTime(file, time);
      }
    }
  }

  private static @Nullable InputStream open(Path root, ClassDesc type) {
    String name = type.descriptorString();
    Path file = root.resolve(name.substring(1, name.length() - 1) + ".class");
    try {
      return Files.exists(file) ? Files.newInputStream(file) : null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Path> classes(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(file -> file.toString().endsWith(".class")).toList();
    }
  }

  /** Reads the major version (JVM Specification, section 4.1), after magic and minor version. */
  private static int version(byte[] classFile) {
    return ByteBuffer.wrap(classFile).getShort(6);
  }
}
