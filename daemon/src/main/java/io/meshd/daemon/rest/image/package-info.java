/** Tells a node whether the cluster needs an image. It knows nothing of the Docker Engine. */
@NullMarked
package io.meshd.daemon.rest.image;

import org.jspecify.annotations.NullMarked;
