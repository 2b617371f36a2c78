package io.meshd.cli;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import org.junit.jupiter.api.Test;

/** The dependencies between meshctl's packages go one way. */
final class CliPackageArrowsTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("io.meshd.cli");

  @Test
  void packagesDependOnLowerLayersOnly() {
    layeredArchitecture()
        .consideringOnlyDependenciesInAnyPackage("io.meshd.cli..")
        .layer("main")
        .definedBy("io.meshd.cli")
        .layer("nouns")
        .definedBy(
            "..cli.service..",
            "..cli.network..",
            "..cli.node..",
            "..cli.swarm..",
            "..cli.stack..",
            "..cli.container..",
            "..cli.doctor..",
            "..cli.endpoint..",
            "..cli.gossip..",
            "..cli.monitor..",
            "..cli.payload..",
            "..cli.plugin..",
            "..cli.system..",
            "..cli.trace..",
            "..cli.traffic..",
            "..cli.volume..")
        .layer("task")
        .definedBy("..cli.task..")
        .layer("registry")
        .definedBy("..cli.registry..")
        .layer("command")
        .definedBy("..cli.command..")
        .layer("http")
        .definedBy("..cli.http..")
        .layer("format")
        .definedBy("..cli.format..")
        .layer("grammar")
        .definedBy("..cli.grammar..")
        .whereLayer("main")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("nouns")
        .mayOnlyBeAccessedByLayers("main")
        .whereLayer("task")
        .mayOnlyBeAccessedByLayers("nouns")
        .whereLayer("registry")
        .mayOnlyBeAccessedByLayers("nouns")
        .whereLayer("command")
        .mayOnlyBeAccessedByLayers("main", "nouns")
        .whereLayer("http")
        .mayOnlyBeAccessedByLayers("main", "nouns", "task", "command")
        .whereLayer("format")
        .mayOnlyBeAccessedByLayers("main", "nouns", "task", "command")
        .check(CLASSES);
  }

  @Test
  void onlyHttpOpensSockets() {
    ArchRuleDefinition.noClasses()
        .that()
        .resideOutsideOfPackage("..cli.http..")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "java[.]nio[.]channels[.](?!FileChannel$|Channels$).*|java[.]net[.]http[.].*")
        .check(CLASSES);
  }
}
