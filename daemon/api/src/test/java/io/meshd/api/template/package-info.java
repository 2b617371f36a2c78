@NullMarked
package io.meshd.api.template;

import org.jspecify.annotations.NullMarked;
