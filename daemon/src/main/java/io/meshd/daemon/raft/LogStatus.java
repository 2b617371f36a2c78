package io.meshd.daemon.raft;

/**
 * A member's position in the Raft log. Indices count Raft's own entries too.
 *
 * @param last index of the last entry that is on this member's disk
 * @param committed index of the last entry that a majority has
 * @param applied index of the last entry that this member's machine has applied
 * @param leaderKnown whether this member knows a leader
 * @param members number of members, with and without a vote
 */
public record LogStatus(
    long term,
    long last,
    long committed,
    long applied,
    boolean leads,
    boolean leaderKnown,
    int members) {}
