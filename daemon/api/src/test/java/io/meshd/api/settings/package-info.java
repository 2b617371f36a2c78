@NullMarked
package io.meshd.api.settings;

import org.jspecify.annotations.NullMarked;
