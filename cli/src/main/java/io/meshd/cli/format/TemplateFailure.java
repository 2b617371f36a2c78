package io.meshd.cli.format;

import io.meshd.api.template.TemplateException;
import io.meshd.cli.grammar.Failure;

/** A template is invalid or does not fit its data. The message is Docker's. */
public final class TemplateFailure extends Failure {
  private static final long serialVersionUID = 1L;

  TemplateFailure(TemplateException cause) {
    super("template parsing error: " + cause.getMessage());
  }
}
