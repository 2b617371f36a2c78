package io.meshd.cli.trace;

import io.meshd.api.PlainText;
import io.meshd.api.Traces;
import io.meshd.api.Traces.Candidate;
import io.meshd.api.Traces.Hop;
import io.meshd.api.Traces.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Formats a trace for people: a line for each step, and below a choice its candidates. */
final class TraceText {
  private TraceText() {}

  static String of(Trace trace) {
    StringBuilder text = new StringBuilder();
    line(text, trace.source() + " -> " + trace.destination());
    text.append('\n');
    int node = width(trace.hops().stream().map(Hop::node).toList());
    int step = width(trace.hops().stream().map(Hop::step).toList());
    for (Hop hop : trace.hops()) {
      line(text, padded(hop.node(), node) + "  " + padded(hop.step(), step) + "  " + hop.text());
      if (hop.backends() != null) {
        backends(text, " ".repeat(node + step + 4), hop.backends());
      }
    }
    text.append(trace.hops().isEmpty() ? "" : "\n");
    line(text, end(trace));
    return text.toString();
  }

  private static String end(Trace trace) {
    String meaning = Objects.requireNonNullElse(trace.meaning(), "");
    return switch (trace.outcome()) {
      case ARRIVES -> "arrives";
      case LEAVES -> "leaves: " + meaning;
      case ENDS -> "ends: " + trace.reason() + " (" + meaning + ")";
    };
  }

  private static void backends(StringBuilder text, String indent, List<Candidate> backends) {
    int name = width(backends.stream().map(TraceText::name).toList());
    int address = width(backends.stream().map(Candidate::address).toList());
    for (Candidate backend : backends) {
      List<String> notes = new ArrayList<>();
      notes.add(
          "weight "
              + backend.weight()
              + (backend.weightNow() == 100 ? "" : " at " + backend.weightNow() + " %"));
      notes.add(backend.open() + " open");
      if (backend.local()) {
        notes.add("local");
      }
      if (backend.draining()) {
        notes.add("draining");
      }
      if (backend.ejected()) {
        notes.add("avoided");
      }
      line(
          text,
          indent
              + (backend.chosen() ? "* " : "  ")
              + padded(name(backend), name)
              + "  "
              + padded(backend.address(), address)
              + "  "
              + String.join(", ", notes));
    }
  }

  private static String name(Traces.Candidate backend) {
    return Objects.requireNonNullElse(backend.name(), backend.id());
  }

  private static void line(StringBuilder text, String line) {
    text.append(PlainText.line(line)).append('\n');
  }

  private static int width(List<String> words) {
    return words.stream().mapToInt(String::length).max().orElse(0);
  }

  private static String padded(String word, int width) {
    return word + " ".repeat(width - word.length());
  }
}
