package io.meshd.gossip;

import io.meshd.gossip.membership.Timing;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.KeyRing;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Configuration of a node's gossip.
 *
 * @param name unique in the cluster, the same at every start
 * @param bind for UDP and TCP; 7946 is the usual port
 * @param advertised address at which other members reach this node
 * @param epoch number of this run, higher than in every run before, for example the start time.
 *     When other members know a higher one, the node raises its epoch above that
 * @param tags shown to all members; some 400 bytes fit
 * @param label of the cluster, empty for none; packets with another label are refused
 * @param keys null turns encryption off
 * @param seeds addresses of members to join through, whose streams have their own limits; read
 *     repeatedly, on the gossip thread. Changed addresses must come in a new collection
 */
public record GossipConfig(
    String name,
    InetSocketAddress bind,
    Address advertised,
    long epoch,
    Map<String, String> tags,
    String label,
    @Nullable KeyRing keys,
    Supplier<Collection<Address>> seeds,
    Timing timing) {}
