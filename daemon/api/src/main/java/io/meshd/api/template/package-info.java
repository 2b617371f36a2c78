/**
 * Go's text/template language, for task specs, secrets, configs and {@code --format}. Callers
 * supply their functions and data through a {@link io.meshd.api.template.TemplateDialect}. Knows no
 * API types and does no I/O.
 */
@NullMarked
package io.meshd.api.template;

import org.jspecify.annotations.NullMarked;
