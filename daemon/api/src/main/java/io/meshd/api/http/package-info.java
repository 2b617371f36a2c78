/** HTTP/1.1 client for the APIs of meshd and Docker. Knows no paths or JSON. */
@NullMarked
package io.meshd.api.http;

import org.jspecify.annotations.NullMarked;
