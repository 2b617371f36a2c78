package io.meshd.daemon.network.floating;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A floating address as this node sees it.
 *
 * @param held whether this node has it
 * @param taken how often this daemon has taken it
 * @param holders IDs of the nodes that have it
 * @param text a sentence that names the address, and its holder or the problem
 * @param fix null if there is no problem
 */
public record FloatingStatus(
    String address,
    boolean held,
    long taken,
    List<String> holders,
    String text,
    @Nullable String fix) {}
