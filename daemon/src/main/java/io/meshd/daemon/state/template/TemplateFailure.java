package io.meshd.daemon.state.template;

/**
 * A template cannot be expanded. The message names its place and quotes nothing, because a template
 * and the values that it reads may be passwords. It has no cause for the same reason.
 */
public final class TemplateFailure extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final String quoting;

  TemplateFailure(String message, String quoting) {
    super(message);
    this.quoting = quoting;
  }

  /** A more helpful message that may quote the template: only for the user who has just sent it. */
  public String quoting() {
    return quoting;
  }
}
