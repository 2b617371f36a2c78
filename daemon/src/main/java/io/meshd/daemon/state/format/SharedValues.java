package io.meshd.daemon.state.format;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.deser.std.StringDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.StdConverter;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.meshd.api.Services;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Makes decoded records share equal task specs and short strings. The JSON repeats a spec for each
 * task, so a state from a snapshot would otherwise take several times the heap of the same state
 * from the log, and the collector's pauses grow with the number of objects.
 */
final class SharedValues {
  private SharedValues() {}

  static Module module() {
    return new SimpleModule("shared values")
        .addDeserializer(String.class, new RecentStrings())
        .setMixInAnnotation(Services.TaskSpec.class, SharedSpec.class);
  }

  @JsonDeserialize(converter = Specs.class)
  private interface SharedSpec {}

  static final class Specs extends StdConverter<Services.TaskSpec, Services.TaskSpec> {
    private static final Interner<Services.TaskSpec> KNOWN = Interners.newWeakInterner();

    @Override
    public Services.TaskSpec convert(Services.TaskSpec spec) {
      return KNOWN.intern(spec);
    }
  }

  /** Remembers the last string of each hash. Threads may race: strings are immutable. */
  private static final class RecentStrings extends StringDeserializer {
    private static final long serialVersionUID = 1L;
    private static final int SLOTS = 4096;
    private static final int LONGEST = 40;

    private final @Nullable String[] recent = new String[SLOTS];

    @Override
    public @Nullable String deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      String text = super.deserialize(parser, context);
      if (text == null || text.length() > LONGEST) {
        return text;
      }
      int slot = text.hashCode() & (SLOTS - 1);
      String known = recent[slot];
      if (text.equals(known)) {
        return known;
      }
      recent[slot] = text;
      return text;
    }
  }
}
