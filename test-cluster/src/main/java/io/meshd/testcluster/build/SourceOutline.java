package io.meshd.testcluster.build;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** The parts of a Java file that other files are compiled against, as text for comparisons. */
final class SourceOutline {
  private final List<String> imports = new ArrayList<>();
  private final StringBuilder hierarchy = new StringBuilder();
  private final StringBuilder constants = new StringBuilder();
  private final StringBuilder members = new StringBuilder();

  private SourceOutline(CompilationUnitTree unit) {
    unit.getImports().forEach(each -> imports.add(each.getQualifiedIdentifier().toString()));
    members.append(unit.getPackageName());
    unit.getTypeDecls().forEach(this::add);
  }

  /** Parses the files, whose paths must be absolute. Syntax errors are left to the build. */
  static Map<Path, SourceOutline> of(Collection<Path> files) throws IOException {
    Map<Path, SourceOutline> outlines = new HashMap<>();
    if (files.isEmpty()) {
      return outlines;
    }
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager manager = javac.getStandardFileManager(_ -> {}, null, UTF_8)) {
      var sources = manager.getJavaFileObjectsFromPaths(files);
      var task = (JavacTask) javac.getTask(null, manager, _ -> {}, null, null, sources);
      for (CompilationUnitTree unit : task.parse()) {
        outlines.put(manager.asPath(unit.getSourceFile()), new SourceOutline(unit));
      }
    }
    return outlines;
  }

  /** All declarations, without method bodies and private methods. */
  String declarations() {
    return withImports(members.toString() + hierarchy);
  }

  /** The supertypes and permitted subtypes of its types. */
  String hierarchy() {
    return withImports(hierarchy.toString());
  }

  /** Names the types whose members or constants reach this file's users through it. */
  String reexported() {
    return withImports(hierarchy.toString() + constants);
  }

  private String withImports(String text) {
    return text
        + imports.stream()
            .filter(
                name ->
                    name.endsWith("*") || text.contains(name.substring(name.lastIndexOf('.') + 1)))
            .toList();
  }

  private void add(Tree tree) {
    switch (tree) {
      case ClassTree type -> addType(type);
      case VariableTree field -> {
        members.append(field).append(';');
        if (mayBeConstant(field)) {
          constants.append(field).append(';');
        }
      }
      case MethodTree method when affectsOthers(method) ->
          members.append(
              Arrays.asList(
                  method.getModifiers(),
                  method.getTypeParameters(),
                  method.getReturnType(),
                  method.getName(),
                  method.getParameters(),
                  method.getThrows(),
                  method.getDefaultValue()));
      default -> {}
    }
  }

  private void addType(ClassTree type) {
    if (type.getExtendsClause() != null
        || !type.getImplementsClause().isEmpty()
        || !type.getPermitsClause().isEmpty()) {
      hierarchy.append(
          Arrays.asList(
              type.getSimpleName(),
              type.getExtendsClause(),
              type.getImplementsClause(),
              type.getPermitsClause()));
    }
    members.append(
        List.of(
            type.getModifiers(), type.getKind(), type.getSimpleName(), type.getTypeParameters()));
    type.getMembers().forEach(this::add);
    members.append('}');
  }

  private static boolean mayBeConstant(VariableTree field) {
    return field.getInitializer() != null
        && String.valueOf(field.getType()).matches("[a-z]+|.*String");
  }

  /** A private constructor does, because it takes away the default one. */
  private static boolean affectsOthers(MethodTree method) {
    return method.getReturnType() == null
        || !method.getModifiers().getFlags().contains(Modifier.PRIVATE);
  }
}
