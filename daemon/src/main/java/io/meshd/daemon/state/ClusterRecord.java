package io.meshd.daemon.state;

import com.google.common.hash.Hashing;
import io.meshd.daemon.state.History.UserChange;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's settings, join tokens, certificate authority and keys.
 *
 * @param addressPools blocks that network subnets are taken from, 10.0.0.0/8
 * @param subnetSize prefix length of a subnet taken from a pool, 24
 * @param dataPathPort UDP port of VXLAN, 1024-49151, 4789 by default
 * @param workerToken current join token; empty in the state that workers receive
 * @param taskHistoryLimit tasks kept per slot, the running one included; negative for all
 * @param gossipKeys ring of AES keys for gossip, base64, the sending key first; every node has it.
 *     Empty in the state of older versions until the leader creates the first key
 * @param nodeCertExpiry nanoseconds that a node's certificate is valid; the 0 that older versions
 *     wrote is read as the default
 * @param dataKeys ring of keys that the keys of encrypted networks are derived from, 32 bytes as
 *     base64, the sending key first; every node has it
 * @param keysRotatedAt when the sending keys last changed, RFC 3339; null if never
 * @param authority null only if an older version created the cluster
 * @param unlockKey encrypts managers' keys at rest; null without autolock and in the state that
 *     workers receive
 * @param keyRotation the rotation of both rings that is under way, or null
 * @param keysVersion the state's version when the rings or their rotation last changed. Kept apart
 *     from {@code version}, so that an automatic rotation does not make an operator's update out of
 *     sequence
 * @param settings null for none
 * @param terms see {@link History}; null for none
 * @param userChange the last since the first term; null for none, and in the state that workers
 *     receive, whom most changes do not concern
 * @param logFormat the highest {@link CommandFormat} of an applied entry; null before {@link
 *     CommandFormat#RECORDED_FORMAT}
 */
public record ClusterRecord(
    String id,
    long version,
    String createdAt,
    String updatedAt,
    List<String> addressPools,
    int subnetSize,
    int dataPathPort,
    String workerToken,
    String managerToken,
    int taskHistoryLimit,
    List<String> gossipKeys,
    long nodeCertExpiry,
    List<String> dataKeys,
    @Nullable String keysRotatedAt,
    @Nullable Authority authority,
    @Nullable String unlockKey,
    @Nullable KeyRotation keyRotation,
    long keysVersion,
    @Nullable SwarmSettings settings,
    @Nullable List<History.Term> terms,
    @Nullable UserChange userChange,
    @Nullable Integer logFormat) {
  /** 90 days, as Swarm. */
  public static final long DEFAULT_CERT_EXPIRY = Duration.ofDays(90).toNanos();

  /** Keys in a ring: the sending key, and the previous and next ones for reading. */
  public static final int MAX_KEYS = 3;

  private static final int DIGEST_BYTES = 6;

  public ClusterRecord {
    gossipKeys = List.copyOf(Objects.requireNonNullElse(gossipKeys, List.of()));
    dataKeys = List.copyOf(Objects.requireNonNullElse(dataKeys, List.of()));
    terms = terms == null ? null : List.copyOf(terms);
    nodeCertExpiry = nodeCertExpiry == 0 ? DEFAULT_CERT_EXPIRY : nodeCertExpiry;
  }

  /** Validity of a node's new certificate. */
  public Duration certificateLife() {
    return Duration.ofNanos(nodeCertExpiry);
  }

  /** Digest by which nodes report the rings that they hold; it reveals no key. */
  public String ringsDigest() {
    return keyDigest(String.join(",", gossipKeys) + ";" + String.join(",", dataKeys));
  }

  /** Digest that stands for a key, or for several, where they are displayed or compared. */
  public static String keyDigest(String key) {
    byte[] hash = Hashing.sha256().hashString(key, StandardCharsets.US_ASCII).asBytes();
    return HexFormat.of().formatHex(hash, 0, DIGEST_BYTES);
  }

  /** The record that workers receive: without join tokens, CA keys and the unlock key. */
  ClusterRecord redacted() {
    Edit edit = new Edit();
    edit.workerToken = "";
    edit.managerToken = "";
    edit.authority = authority == null ? null : authority.withoutKeys();
    edit.unlockKey = null;
    edit.settings = settings == null ? null : settings.forWorkers();
    edit.userChange = null;
    return edit.build();
  }

  /** Whether both records have the same rings. */
  public boolean hasKeysOf(ClusterRecord other) {
    return gossipKeys.equals(other.gossipKeys) && dataKeys.equals(other.dataKeys);
  }

  ClusterRecord withKeys(List<String> gossip, List<String> data) {
    Edit edit = new Edit();
    edit.gossipKeys = gossip;
    edit.dataKeys = data;
    return edit.build();
  }

  public ClusterRecord withTerms(List<History.Term> others) {
    Edit edit = new Edit();
    edit.terms = others;
    return edit.build();
  }

  /** This record with another last change by a user, or with none. */
  public ClusterRecord withUserChange(@Nullable UserChange change) {
    Edit edit = new Edit();
    edit.userChange = change;
    return edit.build();
  }

  public ClusterRecord withLogFormat(int format) {
    Edit edit = new Edit();
    edit.logFormat = format;
    return edit.build();
  }

  /** The fields of the next record that may change, by name. */
  public final class Edit {
    private long version = ClusterRecord.this.version;
    private String updatedAt = ClusterRecord.this.updatedAt;
    private long keysVersion = ClusterRecord.this.keysVersion;
    private @Nullable List<History.Term> terms = ClusterRecord.this.terms;
    private @Nullable UserChange userChange = ClusterRecord.this.userChange;
    private @Nullable Integer logFormat = ClusterRecord.this.logFormat;
    public String workerToken = ClusterRecord.this.workerToken;
    public String managerToken = ClusterRecord.this.managerToken;
    public int taskHistoryLimit = ClusterRecord.this.taskHistoryLimit;
    public List<String> gossipKeys = ClusterRecord.this.gossipKeys;
    public long nodeCertExpiry = ClusterRecord.this.nodeCertExpiry;
    public List<String> dataKeys = ClusterRecord.this.dataKeys;
    public @Nullable String keysRotatedAt = ClusterRecord.this.keysRotatedAt;
    public @Nullable Authority authority = ClusterRecord.this.authority;
    public @Nullable String unlockKey = ClusterRecord.this.unlockKey;
    public @Nullable KeyRotation keyRotation = ClusterRecord.this.keyRotation;
    public @Nullable SwarmSettings settings = ClusterRecord.this.settings;

    /** Builds the record with the revision's version and time. */
    public ClusterRecord build(Revision revision) {
      version = revision.version();
      updatedAt = revision.at();
      return build();
    }

    /** Builds the record after a change of keys only, which leaves {@code version} as it is. */
    public ClusterRecord buildKeys(Revision revision) {
      keysVersion = revision.version();
      return build();
    }

    private ClusterRecord build() {
      return new ClusterRecord(
          id,
          version,
          createdAt,
          updatedAt,
          addressPools,
          subnetSize,
          dataPathPort,
          workerToken,
          managerToken,
          taskHistoryLimit,
          gossipKeys,
          nodeCertExpiry,
          dataKeys,
          keysRotatedAt,
          authority,
          unlockKey,
          keyRotation,
          keysVersion,
          settings,
          terms,
          userChange,
          logFormat);
    }
  }
}
