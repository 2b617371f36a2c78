/**
 * Mutual TLS with the user's own PEM files, for the API over TCP. It has nothing to do with the
 * cluster's CA, and uses only the JDK, because meshctl has no Bouncy Castle.
 */
@NullMarked
package io.meshd.api.tls;

import org.jspecify.annotations.NullMarked;
