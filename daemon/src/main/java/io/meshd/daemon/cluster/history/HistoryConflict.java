package io.meshd.daemon.cluster.history;

/** A second history that this node has met, and the steps to end it, as doctor shows them. */
public record HistoryConflict(String text, String fix) {}
