package io.meshd.api.settings;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * The table of meshd's settings: the word in the label's key, and the field of the spec. A setting
 * belongs to the service ({@code io.meshd.WORD}) or to a published port ({@code
 * io.meshd.port.443.WORD}). Its owner is the JSON of that spec or port.
 */
public enum ServiceSetting {
  AFFINITY("endpoint-affinity", "/EndpointSpec/Balancing/Affinity"),
  PREFER_LOCAL("endpoint-prefer-local", "/EndpointSpec/Balancing/PreferLocal"),
  WEIGHTS("endpoint-weight", "/EndpointSpec/Balancing/Weights"),
  SLOW_START("endpoint-slow-start", "/EndpointSpec/Balancing/SlowStart"),
  EJECT("endpoint-eject", "/EndpointSpec/Balancing/EjectOutliers"),
  PUBLISH_WITH_DNSRR("publish-with-dnsrr", "/EndpointSpec/IngressDNSRR"),
  HOST_IP("ip", "/HostIP"),
  CLIENT_ADDRESS("client-address", "/ClientAddress"),
  ALLOW("allow", "/Allow"),
  FLOATING_IPS("floating-ip", "/FloatingIPs"),
  ALLOW_FROM("allow-from", "/EndpointSpec/Policy/AllowFrom"),
  POLICY_MODE("policy-mode", "/EndpointSpec/Policy/Mode"),
  ROUTES("routes", "/EndpointSpec/Routes"),
  VIRTUAL_IPS("vip", "/EndpointSpec/Addresses/VirtualIPs"),
  SLOT_ADDRESSES("slot-addresses", "/EndpointSpec/Addresses/Slots"),
  DEVICES("devices", "/TaskTemplate/ContainerSpec/HostAccess/Devices"),
  PRIVILEGED("privileged", "/TaskTemplate/ContainerSpec/HostAccess/Privileged"),
  SHM_SIZE("shm-size", "/TaskTemplate/ContainerSpec/HostAccess/ShmSize"),
  PUBLISH_NETWORK("publish-network", "/EndpointSpec/PublishNetwork"),
  FLOATING_EXCLUSIVE("floating-exclusive", "/EndpointSpec/FloatingExclusive");

  /** Stands for an empty list of clients, which admits nobody. */
  public static final String NOBODY = "none";

  /** The User-Agent of a meshctl that knows all these settings, and resets those of labels. */
  public static final String USER_AGENT = "meshctl/2";

  private final String word;
  private final String path;

  ServiceSetting(String word, String path) {
    this.word = word;
    this.path = path;
  }

  public String word() {
    return word;
  }

  public boolean ofPort() {
    return path.lastIndexOf('/') == 0;
  }

  /** Whether a meshd before Raft log format 11 ignores the field. */
  public boolean needsFormat11() {
    return compareTo(ALLOW) >= 0;
  }

  /**
   * The field's value for the text of a label or flag.
   *
   * @throws IllegalArgumentException with what is allowed
   */
  public JsonNode parse(String text) {
    return SettingValues.parse(this, text);
  }

  /** The field's value; a missing node if it is not set. */
  public JsonNode get(JsonNode owner) {
    return owner.at(path);
  }

  public void set(ObjectNode owner, JsonNode value) {
    JsonPointer field = JsonPointer.compile(path);
    owner.withObject(field.head()).set(field.last().getMatchingProperty(), value);
  }

  /** Removes the field, and the object around it if that is then empty. */
  public void remove(ObjectNode owner) {
    JsonPointer field = JsonPointer.compile(path);
    if (remove(owner, field) && !ofPort() && owner.at(field.head()).isEmpty()) {
      remove(owner, field.head());
    }
  }

  private static boolean remove(ObjectNode owner, JsonPointer field) {
    return owner.at(field.head()) instanceof ObjectNode parent
        && parent.remove(field.last().getMatchingProperty()) != null;
  }
}
