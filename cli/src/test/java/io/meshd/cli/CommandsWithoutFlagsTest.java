package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.cli.command.CliCommand;
import java.lang.reflect.Field;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** A command line without flags does not pass picocli, so no command may need picocli for it. */
class CommandsWithoutFlagsTest {
  @Test
  void everyCommandIsCompleteWhenItIsCreated() throws Exception {
    check(CommandModel.root(), "");
  }

  private static void check(CommandSpec spec, String path) throws Exception {
    for (var below : spec.subcommands().entrySet()) {
      check(below.getValue().getCommandSpec(), (path + " " + below.getKey()).strip());
    }
    for (OptionSpec option : spec.options()) {
      assertNull(option.defaultValue(), path + " " + option.longestName());
      assertFalse(option.required(), path + " " + option.longestName());
    }
    CliCommand command = CommandTree.create(path);
    if (command != null) {
      checkMixins(command, path);
    }
  }

  private static void checkMixins(Object holder, String path) throws Exception {
    for (Class<?> type = holder.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (field.isAnnotationPresent(Mixin.class)) {
          field.setAccessible(true);
          Object mixin = field.get(holder);
          assertNotNull(mixin, path + ": " + field.getName());
          checkMixins(mixin, path);
        }
      }
    }
  }
}
