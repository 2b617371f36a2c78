package io.meshd.testcluster.docs;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.SharedCluster;
import java.util.stream.Stream;

/**
 * Makes the images that docs/reference/RECIPES.md names, because the nodes reach no registry. They
 * have the real servers, from conda-forge and Debian, and start them as Docker Hub's images do.
 */
public record RecipeImages(Cluster cluster) {
  private static final String NGINX =
      "mkdir -p /var/log/nginx /var/lib/nginx; exec nginx -g 'daemon off;'";

  private static final String POSTGRES =
      """
      set -e; export PGDATA=/var/lib/postgresql/data; chown nobody $PGDATA; \
      as_nobody='/usr/bin/setpriv --reuid nobody'; \
      if [ ! -e $PGDATA/PG_VERSION ]; then \
      $as_nobody initdb --no-sync -U postgres --pwfile $POSTGRES_PASSWORD_FILE; \
      echo host all all all scram-sha-256 >>$PGDATA/pg_hba.conf; fi; \
      exec $as_nobody postgres -h 0.0.0.0\
      """;

  /** Counts the requests for /cgi-bin/visit in the database. */
  private static final String APP =
      """
      mkdir /tmp/cgi-bin; cd /tmp/cgi-bin; \
      printf '%s\\n' '#!/bin/sh' echo 'export PGPASSWORD=$(cat /run/secrets/db-password)' \
      'PGCONNECT_TIMEOUT=3 psql -qAt -c "create table if not exists visits (n serial); \
      insert into visits default values; select count(*) from visits"' >visit; \
      chmod +x visit; httpd -f -p 8000 -h /tmp & trap exit TERM; wait\
      """;

  void loadProxy() {
    String traefik = unpack("traefik=3") + "/bin/traefik";
    load("--entrypoint", traefik, "traefik:v3", traefik);
    load("--cmd", NGINX, "nginx:stable", "nginx");
  }

  void loadOnAllNodes() {
    loadProxy();
    String coredns = unpack("coredns") + "/bin/coredns";
    load("--entrypoint", coredns, "coredns/coredns", coredns);

    loadShop();
  }

  /** Loads PostgreSQL and its client, shop-app. */
  public void loadShop() {
    String postgres = unpack("postgresql=17");
    String link = "ln -sf " + postgres + "/bin/* /bin; ";
    Stream<String> files =
        Stream.of(
                "bin/postgres",
                "bin/initdb",
                "bin/pg_dump",
                "bin/pg_dumpall",
                "bin/pg_restore",
                "bin/psql",
                "lib/plpgsql.so",
                "lib/dict_snowball.so",
                "share")
            .map(file -> postgres + "/" + file);
    load(
        Stream.concat(Stream.of("--cmd", link + POSTGRES, "postgres:17", "/usr/bin/setpriv"), files)
            .toArray(String[]::new));
    load("--cmd", link + APP, "shop-app", postgres + "/bin/psql");
  }

  private String unpack(String condaPackage) {
    return cluster.script("lib/conda-unpack", condaPackage).orFail();
  }

  private void load(String... imageArguments) {
    String archive = cluster.script("lib/docker-image", imageArguments).orFail();
    SharedCluster.NODES.forEach(node -> cluster.engine(node, "load", "-qi", archive).orFail());
  }
}
