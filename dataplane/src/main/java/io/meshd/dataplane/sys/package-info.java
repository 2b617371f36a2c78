/**
 * Calls the C library and OpenSSL's libcrypto through FFM; no code outside this package and those
 * below it does. This one has the calls themselves, descriptors, network namespaces, pseudo
 * terminals and AES-GCM. Knows no frames and no tables. Structures and constants are those of Linux
 * on x86-64 and aarch64.
 */
@NullMarked
package io.meshd.dataplane.sys;

import org.jspecify.annotations.NullMarked;
