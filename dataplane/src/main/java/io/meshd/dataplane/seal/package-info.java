/**
 * Encrypts networks: derives keys from the cluster's, seals and opens frames, and refuses replays.
 * Knows headers and addresses, but no sockets, no TAPs and no contents of frames.
 *
 * <p>docs/development/PROTOCOLS.md has the format and the key schedule. The cipher is OpenSSL's,
 * called through FFM without garbage ({@code sys.AesGcm}). Java's own makes about 900 bytes of
 * garbage for each datagram. The kernel's IPsec cannot tell one VXLAN network from another without
 * marks set by nft, takes the UDP batches apart, and does not show a program whether a datagram had
 * been sealed.
 */
@NullMarked
package io.meshd.dataplane.seal;

import org.jspecify.annotations.NullMarked;
