package io.meshd.testcluster.harness;

import java.nio.file.Path;

/**
 * The files of the API over TCP, made with openssl as in Docker's guide "Protect the Docker daemon
 * socket". The server has an RSA key in PKCS #1, and the client an EC key in SEC 1.
 *
 * @param directory has the client's ca.pem, cert.pem and key.pem
 */
public record UserCertificates(Path directory) {
  /** The flags of a node on which the files are installed. */
  public static final String FLAGS =
      "--api-addr 0.0.0.0:2376 --tlscacert /run/tls/ca.pem --tlscert /run/tls/server-cert.pem"
          + " --tlskey /run/tls/server-key.pem";

  /** The client in an audit line. Its subject tries to add a field and a line. */
  public static final String AUDITED =
      "cert=\"O=\\\\\\\" uid\\\\=0\\u000aé,CN=ci\" serial=0ABC client=";

  /** Makes the files, for the addresses of n1 and n2. */
  public static UserCertificates make(Cluster cluster) {
    Path directory = cluster.state().resolve("tls");
    String script =
        """
        set -e; mkdir '%1$s'; cd '%1$s'
        openssl ecparam -genkey -name prime256v1 -out ca-key.pem
        openssl req -new -x509 -days 365 -key ca-key.pem -subj /CN=ca -out ca.pem
        sign() { openssl x509 -req -days 365 -CA ca.pem -CAkey ca-key.pem "$@"; }
        openssl genrsa -traditional -out server-key.pem 2048
        printf 'subjectAltName=IP:%2$s,IP:%3$s\\nextendedKeyUsage=serverAuth\\n' >server.cnf
        openssl req -new -key server-key.pem -subj /CN=server |
          sign -set_serial 1 -extfile server.cnf -out server-cert.pem
        openssl ecparam -genkey -name secp384r1 -out key.pem
        echo extendedKeyUsage=clientAuth >client.cnf
        openssl req -new -key key.pem -utf8 -subj "$(printf '/CN=ci/O=" uid=0\\n\\303\\251')" |
          sign -set_serial 0xABC -extfile client.cnf -out cert.pem
        """
            .formatted(directory, Cluster.address("n1"), Cluster.address("n2"));
    cluster.sh("client", script);
    return new UserCertificates(directory);
  }

  public void install(Cluster cluster, String node) {
    cluster.sh(node, "cp -r '%s' /run/tls".formatted(directory));
  }

  /** The start of a script whose docker and meshctl use that node's API over TCP. */
  public String exports(String node) {
    return """
        export DOCKER_CERT_PATH='%1$s' DOCKER_CONFIG='%1$s/config' DOCKER_TLS_VERIFY=1
        export DOCKER_HOST=tcp://%2$s:2376 MESHD_HOST=tcp://%2$s
        """
        .formatted(directory, Cluster.address(node));
  }
}
