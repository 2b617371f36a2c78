/**
 * The dashboard that shows the cluster in a browser: its files, and who may see it. Its data comes
 * from the API.
 */
@NullMarked
package io.meshd.daemon.observe.dashboard;

import org.jspecify.annotations.NullMarked;
