package io.meshd.api.settings;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.settings.SettingValues.Syntax;

/**
 * The table of meshd's settings: the word in the label's key, the field of the spec, and the
 * value's syntax. New ones go last. A setting belongs to the service ({@code io.meshd.WORD}) or to
 * a published port ({@code io.meshd.port.443.WORD}). Its owner is the JSON of that spec or port.
 */
public enum ServiceSetting {
  AFFINITY(
      "endpoint-affinity", "/EndpointSpec/Balancing/Affinity", Syntax.WORD, "none", "client-ip"),
  PREFER_LOCAL("endpoint-prefer-local", "/EndpointSpec/Balancing/PreferLocal", Syntax.BOOLEAN),
  WEIGHTS("endpoint-weight", "/EndpointSpec/Balancing/Weights", Syntax.WEIGHTS),
  SLOW_START("endpoint-slow-start", "/EndpointSpec/Balancing/SlowStart", Syntax.DURATION),
  EJECT("endpoint-eject", "/EndpointSpec/Balancing/EjectOutliers", Syntax.BOOLEAN),
  PUBLISH_WITH_DNSRR("publish-with-dnsrr", "/EndpointSpec/IngressDNSRR", Syntax.BOOLEAN),
  HOST_IP("ip", "/HostIP", Syntax.TEXT),
  CLIENT_ADDRESS(
      "client-address",
      "/ClientAddress",
      Syntax.WORD,
      "snat",
      "overlay",
      "proxy-v2",
      "preserve",
      "preserve-strict"),
  ALLOW("allow", "/Allow", Syntax.CLIENTS),
  FLOATING_IPS("floating-ip", "/FloatingIPs", Syntax.ADDRESSES),
  ALLOW_FROM("allow-from", "/EndpointSpec/Policy/AllowFrom", Syntax.RULES),
  POLICY_MODE("policy-mode", "/EndpointSpec/Policy/Mode", Syntax.WORD, "enforce", "audit"),
  ROUTES("routes", "/EndpointSpec/Routes", Syntax.ADDRESSES),
  VIRTUAL_IPS("vip", "/EndpointSpec/Addresses/VirtualIPs", Syntax.ADDRESSES),
  SLOT_ADDRESSES("slot-addresses", "/EndpointSpec/Addresses/Slots", Syntax.ADDRESSES),
  DEVICES("devices", "/TaskTemplate/ContainerSpec/HostAccess/Devices", Syntax.DEVICES),
  PRIVILEGED("privileged", "/TaskTemplate/ContainerSpec/HostAccess/Privileged", Syntax.BOOLEAN),
  SHM_SIZE("shm-size", "/TaskTemplate/ContainerSpec/HostAccess/ShmSize", Syntax.SIZE),
  PUBLISH_NETWORK("publish-network", "/EndpointSpec/PublishNetwork", Syntax.TEXT),
  FLOATING_EXCLUSIVE("floating-exclusive", "/EndpointSpec/FloatingExclusive", Syntax.BOOLEAN),
  SOCKET(
      "socket",
      "/TaskTemplate/ContainerSpec/HostAccess/Socket",
      Syntax.WORD,
      DiscoverySocket.VALUE),
  ALLOW_TO("allow-to", "/EndpointSpec/Policy/AllowTo", Syntax.RULES),
  PREFER_SAME("endpoint-prefer-same", "/EndpointSpec/Balancing/PreferSame", Syntax.TEXT);

  /** Stands for an empty list of clients, which admits nobody. */
  public static final String NOBODY = "none";

  /** The User-Agent of a meshctl that knows all these settings, and resets those of labels. */
  public static final String USER_AGENT = "meshctl/2";

  private final String word;
  private final String path;
  private final Syntax syntax;

  @SuppressWarnings("ImmutableEnumChecker") // never written
  private final String[] choices;

  ServiceSetting(String word, String path, Syntax syntax, String... choices) {
    this.word = word;
    this.path = path;
    this.syntax = syntax;
    this.choices = choices;
  }

  public String word() {
    return word;
  }

  public boolean ofPort() {
    return path.lastIndexOf('/') == 0;
  }

  /**
   * The field's value for the text of a label or flag.
   *
   * @throws IllegalArgumentException with what is allowed
   */
  public JsonNode parse(String text) {
    return SettingValues.parse(syntax, text, choices);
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
