package io.meshd.daemon.docs;

import io.meshd.cli.CommandModel;
import io.meshd.daemon.node.config.ConfigReader;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Writes COMMANDS.md from the models that also give the help and the manuals. */
final class CommandsPage {
  private final CommandSpec root = CommandModel.root();
  private final StringBuilder out = new StringBuilder();

  private record Flag(String name, String row) {}

  private CommandsPage() {}

  static String text() {
    return new CommandsPage().write();
  }

  private String write() {
    out.append(
        """
        # Commands and flags

        This page has the help of `meshctl` and of the daemon [`meshd`](#meshd). \
        [STACKS](STACKS.md) has the labels, and \
        [DOCKER](DOCKER.md#differences-between-meshctl-and-docker) the differences from Docker's client.

        | Command | Purpose | Subcommands |
        |---|---|---|
        """);
    for (CommandSpec top : below(root)) {
      out.append(
          "| %s | %s | %s |\n"
              .formatted(
                  link(top),
                  Markdown.text(top.usageMessage().description()[0]),
                  below(top).stream().map(CommandsPage::link).collect(Collectors.joining(", "))));
    }
    command(root);
    out.append(
        """

        ## meshd

        Each flag that has a value, except `--config`, is also a key of `/etc/meshd/meshd.yaml`, \
        and the flag takes precedence. \
        [The default file](../../daemon/package/meshd.yaml) explains the keys in more detail.
        """);
    table(flags(new ConfigReader().spec()));
    return out.toString();
  }

  private void command(CommandSpec spec) {
    String name = spec.qualifiedName();
    out.append("\n%s %s\n".formatted(name.split(" ", -1).length > 2 ? "###" : "##", name));
    if (spec.subcommands().isEmpty() || spec.parent() == null) {
      out.append("\n`%s`\n".formatted(spec.usageMessage().customSynopsis()[0]));
      String[] description = spec.usageMessage().description();
      out.append("\n%s.\n".formatted(Markdown.text(description[0])));
      for (int i = 1; i < description.length; i++) {
        out.append(Markdown.text(description[i])).append('\n');
      }
      table(name.equals("meshctl service update") ? withoutThoseOfCreate(spec) : flags(spec));
    }
    below(spec).forEach(this::command);
  }

  /** The two commands share most of their flags, which are therefore only named here. */
  private List<Flag> withoutThoseOfCreate(CommandSpec update) {
    CommandLine sibling = Objects.requireNonNull(update.parent().subcommands().get("create"));
    List<Flag> create = flags(sibling.getCommandSpec());
    out.append(
        flags(update).stream()
            .filter(create::contains)
            .map(flag -> "`" + flag.name() + "`")
            .collect(
                Collectors.joining(
                    ", ",
                    "\nThese flags are the same as for [`service create`](#meshctl-service-create): ",
                    ".\n")));
    return flags(update).stream().filter(flag -> !create.contains(flag)).toList();
  }

  private void table(List<Flag> flags) {
    if (!flags.isEmpty()) {
      out.append("\n| Flag | Meaning |\n|---|---|\n");
      flags.forEach(flag -> out.append(flag.row()));
    }
  }

  private static List<Flag> flags(CommandSpec spec) {
    return spec.options().stream()
        .filter(option -> !option.hidden())
        .sorted(Comparator.comparing(OptionSpec::longestName))
        .map(option -> new Flag(option.longestName(), row(option)))
        .toList();
  }

  private static String row(OptionSpec option) {
    String value = option.typeInfo().isBoolean() ? "" : " " + option.paramLabel();
    return "| %s | %s |\n"
        .formatted(
            Markdown.codeCell(String.join(", ", option.names()) + value),
            Markdown.text(String.join(" ", option.description())));
  }

  private static List<CommandSpec> below(CommandSpec spec) {
    return spec.subcommands().values().stream().map(CommandLine::getCommandSpec).toList();
  }

  private static String link(CommandSpec spec) {
    return "[%s](#%s)".formatted(spec.name(), spec.qualifiedName("-"));
  }
}
