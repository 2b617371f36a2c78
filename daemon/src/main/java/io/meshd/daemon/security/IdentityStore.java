package io.meshd.daemon.security;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.Json;
import io.meshd.api.NodeRole;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's identity in its data folder: {@code node.pem} with its keys and certificate ({@link
 * NodeKeyFile}), {@code ca.crt} with the root, and {@code identity.json} with the rest. While the
 * root is being replaced, {@code ca.crt} also has the new one, and the new one signed by the old.
 * {@code identity.json} is written last and deleted first: without it, the node is in no cluster.
 * While the node leaves, that file is named {@code leaving.json}.
 */
public final class IdentityStore {
  private static final String LEAVING = "leaving.json";

  private final Path folder;

  /** The data keys of the current identity; null while they are locked. */
  private @Nullable DataKeys data = DataKeys.drawn();

  /** Whether an unlock key may lock the keys: only managers', though workers may hear of one. */
  private boolean lockable = true;

  private @Nullable UnlockKey lock;
  private @Nullable PrivateKey key;
  private @Nullable X509Certificate certificate;

  public IdentityStore(Path folder) {
    this.folder = folder;
  }

  /** The content of {@code identity.json}; what is unset is left out. */
  private record Document(
      String nodeId,
      String clusterId,
      String role,
      List<String> managers,
      String advertiseAddress,
      String controlAddress,
      String vtep,
      int dataPathPort,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean translated,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String listenAddress) {}

  /** Forgets an earlier identity and its keys, before the node gets a new one. */
  public synchronized void begin() {
    data = DataKeys.drawn();
    lockable = true;
    lock = null;
    key = null;
    certificate = null;
  }

  /**
   * The keys that seal this node's files.
   *
   * @throws IllegalStateException while they are locked
   */
  public synchronized DataKeys dataKeys() {
    if (data == null) {
      throw new IllegalStateException("the keys of this node are locked");
    }
    return data;
  }

  /** Saves an identity. Only managers' keys can be locked: a worker's are saved in clear. */
  public synchronized void save(NodeIdentity identity) throws IOException {
    if (identity.key() == null) {
      throw new IllegalStateException("the keys of this node are locked");
    }
    lockable = identity.manager();
    if (!lockable) {
      lock = null;
    }
    DurableFiles.createFolder(folder);
    saveRoots(roots(identity));
    saveCertificate(identity.key(), identity.certificate());
    saveDocument(identity);
  }

  /** Saves a renewed certificate with its key in one file: a crash leaves a matching pair. */
  public synchronized void saveCertificate(PrivateKey own, X509Certificate issued)
      throws IOException {
    if (key != null && certificate != null) {
      PreviousCertificate.save(
          folder, dataKeys(), new NodeCredentials.Certified(key, certificate), issued);
    }
    write("node.pem", NodeKeyFile.text(own, dataKeys(), issued, lock));
    key = own;
    certificate = issued;
  }

  /**
   * Encrypts the node's keys with an unlock key or, for null, saves them in clear. When keys that
   * were in clear are locked, a new data key seals all later files; earlier files stay as they are.
   *
   * @return whether anything changed
   */
  public synchronized boolean lock(@Nullable UnlockKey by) throws IOException {
    if (!lockable || Objects.equals(lock, by)) {
      return false;
    }
    DataKeys now = dataKeys();
    DataKeys next = lock == null ? now.withNew() : now;
    if (key != null && certificate != null) {
      write("node.pem", NodeKeyFile.text(key, next, certificate, by));
    }
    now.become(next);
    lock = by;
    return true;
  }

  /**
   * Decrypts the keys of a locked node.
   *
   * @return its identity with the private key; null for a wrong unlock key
   */
  public synchronized @Nullable NodeIdentity unlock(UnlockKey by) throws IOException {
    NodeKeyFile.Keys keys = NodeKeyFile.unlocked(read("node.pem"), by);
    if (keys == null) {
      return null;
    }
    lock = by;
    key = keys.own();
    data = keys.data();
    certificate = Pem.certificate(read("node.pem"));
    return readIdentity(keys.own());
  }

  /** Gives the credentials the certificate from before the last renewal, if it can be read. */
  public synchronized void restorePrevious(NodeCredentials credentials) {
    NodeCredentials.Certified previous =
        data == null ? null : PreviousCertificate.load(folder, data);
    if (previous != null) {
      credentials.setPrevious(previous);
    }
  }

  /** Saves the trusted roots. */
  public synchronized void saveRoots(TrustedRoots roots) throws IOException {
    write("ca.crt", roots.toPem());
  }

  /** The saved roots, if they match the identity's certificate; else the identity's own root. */
  public TrustedRoots roots(NodeIdentity identity) throws IOException {
    if (Files.exists(folder.resolve("ca.crt"))) {
      TrustedRoots kept = TrustedRoots.ofPem(read("ca.crt"));
      if (kept.equals(TrustedRoots.of(identity.root()))
          || kept.haveIssued(identity.certificate())) {
        return kept;
      }
    }
    return TrustedRoots.of(identity.root());
  }

  /** Saves the managers' addresses only; without effect on a node that is in no cluster. */
  public synchronized void saveManagers(List<String> managers) throws IOException {
    if (Files.exists(folder.resolve("identity.json"))) {
      saveDocument(readIdentity(null).withManagers(managers));
    }
  }

  /** Saves the listen address only. */
  public synchronized void saveListenAddress(String address) throws IOException {
    saveDocument(readIdentity(null).withListenAddress(address));
  }

  private void saveDocument(NodeIdentity identity) throws IOException {
    Document document =
        new Document(
            identity.nodeId(),
            identity.clusterId(),
            identity.role().word(),
            identity.managers(),
            identity.advertiseAddress(),
            identity.controlAddress(),
            identity.vtep(),
            identity.dataPathPort(),
            identity.translated() ? true : null,
            identity.listenAddress());
    DurableFiles.write(folder.resolve("identity.json"), Json.bytes(document));
  }

  /**
   * Reads the identity. It is {@link NodeIdentity#locked} when its keys are encrypted with an
   * unlock key.
   *
   * @return null when the node is in no cluster
   * @throws IOException in words when the files cannot be read
   */
  public synchronized @Nullable NodeIdentity load() throws IOException {
    if (Files.notExists(folder.resolve("identity.json"))) { // false after an I/O error
      return null;
    }
    String own = read("node.pem");
    certificate = Pem.certificate(own);
    if (NodeKeyFile.isLocked(own)) {
      data = null;
      return readIdentity(null);
    }
    NodeKeyFile.Keys keys = NodeKeyFile.inClear(own);
    DataKeys kept = keys.data();
    if (kept == null) {
      data = DataKeys.drawn();
      saveCertificate(keys.own(), Pem.certificate(own));
    } else {
      data = kept;
    }
    key = keys.own();
    return readIdentity(keys.own());
  }

  private NodeIdentity readIdentity(@Nullable PrivateKey ownKey) throws IOException {
    return readIdentity("identity.json", ownKey);
  }

  private NodeIdentity readIdentity(String file, @Nullable PrivateKey ownKey) throws IOException {
    Document document =
        Json.MAPPER.readValue(Files.readAllBytes(folder.resolve(file)), Document.class);
    lockable = document.role.equals(NodeRole.MANAGER.word());
    return NodeIdentity.of(
            document.nodeId,
            document.clusterId,
            lockable ? NodeRole.MANAGER : NodeRole.WORKER,
            ownKey,
            Pem.certificate(read("node.pem")),
            Pem.certificate(read("ca.crt")),
            document.managers)
        .withControl(document.advertiseAddress, document.controlAddress)
        .withDataPath(document.vtep, document.dataPathPort)
        .withTranslated(Boolean.TRUE.equals(document.translated))
        .withListenAddress(document.listenAddress);
  }

  /** Takes the node out of its cluster. Until {@link #delete}, the leave is unfinished. */
  public synchronized void beginLeave() throws IOException {
    begin();
    if (Files.exists(folder.resolve("identity.json"))) {
      DurableFiles.rename(folder.resolve("identity.json"), LEAVING);
    }
  }

  /** The identity, without its key, of a leave that has not finished; null if there is none. */
  public synchronized @Nullable NodeIdentity unfinishedLeave() throws IOException {
    return Files.exists(folder.resolve(LEAVING)) ? readIdentity(LEAVING, null) : null;
  }

  /** Deletes the identity, when the node has left its cluster. */
  public synchronized void delete() throws IOException {
    begin();
    for (String name :
        List.of("identity.json", LEAVING, "node.pem", PreviousCertificate.FILE, "ca.crt")) {
      DurableFiles.delete(folder.resolve(name));
    }
  }

  private void write(String name, String text) throws IOException {
    DurableFiles.write(folder.resolve(name), text.getBytes(StandardCharsets.US_ASCII));
  }

  private String read(String name) throws IOException {
    return Files.readString(folder.resolve(name), StandardCharsets.US_ASCII);
  }
}
