package io.meshd.daemon.floating;

import org.jspecify.annotations.Nullable;

/**
 * A floating address as this node sees it.
 *
 * @param held whether this node has it
 * @param taken how often this daemon has taken it
 * @param text a sentence that names the address, and its holder or the problem
 * @param fix null if there is no problem
 */
public record FloatingStatus(
    String address, boolean held, long taken, String text, @Nullable String fix) {}
