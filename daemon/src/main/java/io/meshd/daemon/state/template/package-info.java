/** Fills the templates in a task's spec, secrets and configs. */
@NullMarked
package io.meshd.daemon.state.template;

import org.jspecify.annotations.NullMarked;
