package io.meshd.packaging;

import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Completion for bash, and by bashcompinit for zsh: a table of commands, and a search in it. */
final class BashCompletion {
  private static final String SCRIPT =
      """
      # What a command takes: its commands, its options (--NAME=KIND where a value follows), and the kind
      # of each argument, of which the last is also that of all others.
      __meshctl_command() {
        commands='' options='' arguments=nothing
        case $1 in
      @TABLE@  esac
      }

      # Runs in a subshell, and asks the cluster that the line names.
      __meshctl_names() {
        host=$(printf '%s\\n' "${COMP_LINE-}" | sed -nE 's/^ *[^ ]+ +(-H|--host)[= ]*([^ ]+).*/\\2/p' | tr -d "\\"'")
        [ -z "$host" ] || export MESHD_HOST="$host"
        export MESHD_COMPLETING=1
        case $1 in
      @NAMES@  esac 2>/dev/null
      }

      # bash makes = and : words of their own, with which the word before them goes on.
      _complete_meshctl() {
        local current=${COMP_WORDS[COMP_CWORD]} path='' kind='' offered='' word i
        local commands options arguments
        __meshctl_command ''
        for ((i = 1; i < COMP_CWORD; i++)); do
          word=${COMP_WORDS[i]}
          case "$word $options " in
            -*" $word="*)
              [ "${COMP_WORDS[i + 1]}" != = ] || i=$((i + 1))
              i=$((i + 1))
              [ $i -lt $COMP_CWORD ] || { kind=${options#*" $word="}; kind=${kind%% *}; } ;;
            -*) ;;
            [=:]*)
              i=$((i + 1))
              [ $i -lt $COMP_CWORD ] || kind=nothing ;;
            *)
              if [ -n "$commands" ]; then
                path="$path $word"
                __meshctl_command "${path# }"
              else
                arguments=${arguments#* }
              fi ;;
          esac
        done
        case $current in [=:]) current='' kind=${kind:-nothing} ;; esac
        COMPREPLY=()
        case "$kind $current" in
          " -"*) for word in $options; do offered="$offered ${word%%=*}"; done ;;
          " "*) offered=$commands kind=${arguments%% *} ;;
        esac
        if [ -z "$offered" ] && [ "$kind" = file ]; then
          compopt -o filenames 2>/dev/null
          local IFS=$'\\n'
          COMPREPLY=($(compgen -f -- "$current"))
        else
          [ -n "$offered" ] || offered=$(__meshctl_names "$kind")
          COMPREPLY=($(compgen -W "$offered" -- "$current"))
        fi
      }
      complete -F _complete_meshctl meshctl
      """;

  private BashCompletion() {}

  static String of(CommandSpec root) {
    StringBuilder table = new StringBuilder();
    command(table, root, "");
    StringBuilder names = new StringBuilder();
    for (Candidates each : Candidates.values()) {
      if (!each.command.isEmpty()) {
        names.append("    %s) %s ;;\n".formatted(each.word(), each.command));
      }
    }
    return SCRIPT.replace("@TABLE@", table).replace("@NAMES@", names);
  }

  private static void command(StringBuilder table, CommandSpec spec, String path) {
    table.append(
        "    '%s') commands='%s' options=' %s' arguments='%s' ;;\n"
            .formatted(
                path,
                String.join(" ", spec.subcommands().keySet()),
                spec.options().stream()
                    .filter(option -> !option.hidden())
                    .map(BashCompletion::option)
                    .collect(Collectors.joining(" ")),
                Candidates.ofArguments(spec).stream()
                    .map(Candidates::word)
                    .collect(Collectors.joining(" "))));
    for (CommandLine below : spec.subcommands().values()) {
      command(table, below.getCommandSpec(), (path + " " + below.getCommandName()).strip());
    }
  }

  private static String option(OptionSpec option) {
    String value = ManPage.takesValue(option) ? "=" + Candidates.ofValue(option).word() : "";
    return String.join(value + " ", option.names()) + value;
  }
}
