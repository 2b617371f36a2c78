package io.meshd.cli.system;

import com.fasterxml.jackson.databind.MappingIterator;
import io.meshd.api.Events;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Row;
import io.meshd.cli.format.Template;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.grammar.TimeSpec;
import io.meshd.cli.http.ApiClient;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Get real time events from the server")
public final class EventsShow extends CliCommand {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSSSSXXX");

  @Option(
      names = {"-f", "--filter"},
      paramLabel = "filter",
      description = "Filter output based on conditions provided")
  List<FilterSpec> filters = new ArrayList<>();

  @Option(
      names = "--format",
      paramLabel = "string",
      description = "Format output using a custom template: json, or a Go template")
  @Nullable String format;

  @Option(
      names = "--since",
      paramLabel = "string",
      description = "Show all events created since timestamp")
  @Nullable String since;

  @Option(
      names = "--until",
      paramLabel = "string",
      description = "Stream events until this timestamp")
  @Nullable String until;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    Function<Events.Message, String> formatter = formatter();
    Instant now = Instant.now();
    StringBuilder path = new StringBuilder("/events?");
    if (since != null && !since.isEmpty()) {
      path.append("since=").append(TimeSpec.seconds(since, now)).append('&');
    }
    if (until != null && !until.isEmpty()) {
      path.append("until=").append(TimeSpec.seconds(until, now)).append('&');
    }
    String request = ApiClient.filtered(path.toString(), FilterSpec.json(filters));
    try (UnixHttp.Answer answer = api().open("GET", request, null, false);
        MappingIterator<Events.Message> events =
            Json.MAPPER.readerFor(Events.Message.class).readValues(answer.body())) {
      while (events.hasNextValue()) {
        Events.Message event = events.nextValue();
        out().println(formatter.apply(event));
        out().flush();
      }
    } catch (IOException e) {
      throw new Failure("error reading events: " + e.getMessage());
    }
    return 0;
  }

  private Function<Events.Message, String> formatter() {
    if (format == null || format.isEmpty()) {
      return event -> PlainText.line(text(event));
    }
    if (format.equals("json") || format.equals("{{json .}}")) {
      return event -> Json.text(sorted(event));
    }
    Template template = Template.parse(format);
    return event -> template.execute(row(event));
  }

  /** Formats an event as Docker does. */
  private static String text(Events.Message event) {
    Instant time = Instant.EPOCH.plusNanos(event.timeNano());
    Map<String, String> attributes = event.actor().attributes();
    return "%s %s %s %s%s"
        .formatted(
            TIME.format(time.atZone(ZoneId.systemDefault())),
            event.type(),
            event.action(),
            event.actor().id(),
            attributes.isEmpty() ? "" : " (" + HumanText.pairs(attributes, ", ") + ")");
  }

  /** Returns the event with sorted attributes, as Go writes maps in JSON. */
  private static Events.Message sorted(Events.Message event) {
    return new Events.Message(
        event.status(),
        event.id(),
        event.from(),
        event.type(),
        event.action(),
        new Events.Actor(event.actor().id(), new TreeMap<>(event.actor().attributes())),
        event.scope(),
        event.time(),
        event.timeNano());
  }

  /** Returns the fields by their names in Go, some of which differ from those in JSON. */
  private static Row row(Events.Message event) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("Status", Objects.requireNonNullElse(event.status(), ""));
    fields.put("ID", Objects.requireNonNullElse(event.id(), ""));
    fields.put("From", Objects.requireNonNullElse(event.from(), ""));
    fields.put("Type", event.type());
    fields.put("Action", event.action());
    fields.put("Actor", event.actor());
    fields.put("Scope", Objects.requireNonNullElse(event.scope(), ""));
    fields.put("Time", event.time());
    fields.put("TimeNano", event.timeNano());
    return new Row("*events.Message", fields);
  }
}
