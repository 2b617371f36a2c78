package io.meshd.api.template;

import io.meshd.api.template.TemplateNode.Choice;
import io.meshd.api.template.TemplateNode.Jump;
import io.meshd.api.template.TemplateNode.Term;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Runs every branch of a template, and each loop and definition once: {@link GoTemplate#check}. */
final class TemplateCheck extends TemplateRun {
  private final Object known;
  private final Set<String> missingKeys = new TreeSet<>();
  private final Set<String> checkedDefinitions = new HashSet<>();

  /** Counts reads of the known map, which shows whether a condition depends on it. */
  private int knownReads;

  /** Whether the known map rules out the current branch, so that it may lack a key there. */
  private boolean ruledOut;

  TemplateCheck(GoTemplate template, TemplateDialect dialect, Map<String, String> known) {
    super(template, dialect, new StringBuilder());
    this.known = known;
  }

  Set<String> missingKeys() {
    return missingKeys;
  }

  @Override
  @Nullable Jump jump(Jump jump) {
    return null;
  }

  @Override
  @Nullable Jump choose(Choice choice, @Nullable Object dot) {
    int readsBefore = knownReads;
    Object value = value(choice.value(), dot);
    boolean decided = knownReads > readsBefore;
    boolean outer = ruledOut;
    ruledOut = outer || (decided && !GoValues.truth(value));
    var _ = write(choice.then(), choice.with() ? value : dot);
    ruledOut = outer || (decided && GoValues.truth(value));
    var _ = write(choice.otherwise(), dot);
    ruledOut = outer;
    return null;
  }

  @Override
  Iterator<? extends Map.Entry<?, ?>> entries(@Nullable Object values) {
    Iterator<? extends Map.Entry<?, ?>> all = super.entries(values);
    Map.Entry<?, ?> one =
        all.hasNext() ? all.next() : Map.entry("name", values instanceof Long ? 0L : "value");
    return List.of(one).iterator();
  }

  @Override
  boolean runsElse(boolean rangeIsEmpty) {
    return true;
  }

  @Override
  boolean enters(String definitionName) {
    return checkedDefinitions.add(definitionName);
  }

  @Override
  @Nullable Object firstWithTruth(boolean truth, List<Term> terms, @Nullable Object dot) {
    int readsBefore = knownReads;
    boolean outer = ruledOut;
    Object result = null;
    boolean found = false;
    for (Term term : terms) {
      Object value = value(term, dot);
      result = found ? result : value;
      if (GoValues.truth(value) == truth) {
        found = true;
        ruledOut |= knownReads > readsBefore;
      }
    }
    ruledOut = outer;
    return result;
  }

  /** The rest of a path after the known map is one key, which may contain dots. */
  @Override
  @SuppressWarnings("ReferenceEquality") // another map of the sample may have equal content
  @Nullable Object field(@Nullable Object of, List<String> path) {
    Object result = super.field(of, path);
    for (int i = 0; i <= path.size(); i++) {
      Object reached = super.field(of, path.subList(0, i));
      if (reached instanceof Map<?, ?> map) {
        String key = String.join(".", path.subList(i, path.size()));
        knownReads += reached == known && i > 0 ? 1 : 0;
        if (reached == known && !key.isEmpty() && !ruledOut && map.get(key) == null) {
          missingKeys.add(key);
        }
        break;
      }
    }
    return result;
  }
}
