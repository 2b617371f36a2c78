package io.meshd.testcluster.docker;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A Compose project on n1 whose containers tell what they see, and what has changed since {@link
 * #mark}. Its database has data in every kind of place, and is unhealthy until its first import has
 * finished. Its application mounts nothing, and is healthy once it reaches the database. Of its
 * tool, which has a profile, only the state is observed.
 */
final class ObservedProject {
  static final List<String> SERVICES = List.of("db", "app");

  /** The application's image, which all copies share. Its registry runs only for a pull. */
  static final String APP_IMAGE = "127.0.0.1:5000/app";

  private static final String FILE =
      """
      x-common: &common
        init: true
        command:
          - sh
          - -c
          - |
            echo $$$$ >/dev/shm/pid; cat /proc/sys/kernel/random/uuid >/dev/shm/process
            mkdir -p /layer /www; echo $$ROLE >/www/index.html; httpd -h /www
            if [ $$ROLE = db ] && [ ! -e /data/imported ]; then
              echo begun >>/data/imports
              until [ -e /bind/finish ]; do sleep 0.2; done
              touch /data/imported
            fi
            exec sleep 100000
      services:
        db:
          <<: *common
          build: image
          container_name: ${NAME}-database
          restart: always
          environment: {ROLE: db}
          volumes: [/anonymous, "named:/named", "./bind:/bind"]
          healthcheck: {test: test -e /data/imported, interval: 1s, retries: 3}
        app:
          <<: *common
          image: 127.0.0.1:5000/app
          restart: unless-stopped
          labels: {app-of: "${NAME}"}
          environment: {ROLE: app, SETTING: "${SETTING}"}
          ports: ["${PORT}:80"]
          healthcheck: {test: "wget -qO- http://db/", interval: 1s, timeout: 3s, retries: 1000}
        tool:
          profiles: [tools]
          image: busybox
          init: true
          container_name: ${NAME}-tool
          restart: unless-stopped
          command: sleep 100000
      volumes: {named: {}}
      """;

  private static final String PLACES = "/layer /data /anonymous /named /bind";

  /** Prints a fact in each line. Its arguments are the mark and the database's container name. */
  private static final String SEE =
      """
      echo process=$(cat /dev/shm/process); echo hostname=$(hostname)
      echo version=$VERSION; echo setting=$SETTING; echo imports=$(cat /data/imports 2>/dev/null)
      echo peers=$(for peer in db app $2; do timeout 2 wget -qO- http://$peer/ & done | sort)
      address() { timeout 2 nslookup -type=a $1. | awk '/^Name/ {n = 1} n && /^Address/ {print $2}'; }
      echo names=$(for peer in db app; do address $peer | sed "s/.*/$peer/" & done | sort)
      ip -o address | grep -q " $(address $ROLE)/" && echo name=own || echo name=other
      for place in %s; do
        [ ! -d $place ] || { [ -e $place/$1 ] && echo $place=kept || echo $place=lost; }
      done
      """
          .formatted(PLACES);

  private final Cluster cluster;
  private final String name;
  private final int port;
  private final ProjectDirectory directory;
  private final Map<String, String> marked = new TreeMap<>();
  private final Map<String, String> identities = new TreeMap<>();
  private final Map<String, Integer> marks = new TreeMap<>();
  private final Set<String> running = new TreeSet<>();

  ObservedProject(Cluster cluster, String name, int port) {
    this.cluster = cluster;
    this.name = name;
    this.port = port;
    directory = ProjectDirectory.create(cluster, name);
    directory.sh("mkdir image");
    directory.write("compose.yaml", FILE);
    directory.write("see", SEE + "exit 7");
    writeEnv("first");
  }

  ProjectDirectory directory() {
    return directory;
  }

  /** Runs Compose against the Engine itself. */
  CommandResult compose(String arguments) {
    return directory.run("n1", "DOCKER_HOST=unix:///run/docker.sock docker-compose " + arguments);
  }

  void writeEnv(String setting) {
    directory.write(".env", "NAME=%s\nPORT=%d\nSETTING=%s\n".formatted(name, port, setting));
  }

  void build(int version) {
    directory.write("image/Dockerfile", "FROM busybox\nVOLUME /data\nENV VERSION=" + version);
    compose("build").orFail();
    directory.sh("docker tag %1$s-db %1$s-db:v%2$d".formatted(name, version));
  }

  /** Gives the database's tag to an earlier build. */
  void tag(int version) {
    directory.sh("docker tag %1$s-db:v%2$d %1$s-db".formatted(name, version));
  }

  void letImportFinish() {
    directory.sh("touch bind/finish");
  }

  /** The command itself may be killed with the container. */
  void crash(String service) {
    var _ =
        cluster.engine("n1", "exec", container(service), "sh", "-c", "kill -9 $(cat /dev/shm/pid)");
  }

  /** Runs a command of the Engine, such as {@code stop}, on a service's container. */
  void docker(String command, String service) {
    cluster.engine("n1", command, container(service)).orFail();
  }

  /** The database is found by its {@code container_name}, as a backup script finds it. */
  private String container(String service) {
    return service.equals("db")
        ? name + "-database"
        : service.equals("tool")
            ? name + "-tool"
            : cluster.engine("n1", "ps", "-lqf", "label=app-of=" + name).orFail().strip();
  }

  /**
   * Writes a file to every place of the services that ran at the last observation, and remembers
   * their processes and hostnames.
   */
  void mark() {
    marked.putAll(identities);
    for (String service : running) {
      String script =
          "for place in %s; do [ ! -d $place ] || touch $place/%d; done"
              .formatted(PLACES, marks.merge(service, 1, Integer::sum));
      cluster.engine("n1", "exec", container(service), "sh", "-c", script).orFail();
    }
  }

  /** The state of the service's container at the Engine; empty if it has none. */
  String state(String service) {
    return cluster
        .engine("n1", "inspect", "-f", "{{.State.Status}}", container(service))
        .out()
        .strip();
  }

  /** Fails while a service has no container on n1. */
  Map<String, String> observe() {
    Map<String, String> facts = new TreeMap<>();
    running.clear();
    facts.put("tool state", state("tool"));
    for (String service : SERVICES) {
      String container = container(service);
      String[] state =
          cluster
              .engine(
                  "n1", "inspect", "-f", "{{.State.Status}} {{.State.Health.Status}}", container)
              .orFail()
              .split(" ", 2);
      facts.put(service + " state", state[0]);
      if (state[0].equals("running")) {
        running.add(service);
        facts.put(service + " health", state[1]);
        observe(service, container, facts);
      }
    }
    if (running.contains("app")) {
      facts.put("port", cluster.page("n1", port).strip());
    }
    return facts;
  }

  /**
   * What a one-off container of the service sees, except for its own identity and the imports.
   *
   * @param command ends with the service's name
   */
  Map<String, String> observeRun(String service, String command) {
    CommandResult run =
        directory.run(
            "n1",
            "%s sh -c \"$(cat see)\" see %d %s </dev/null"
                .formatted(command, marks.getOrDefault(service, 0), container("db")));
    ProjectDirectory.assertSays(run, 7);
    Map<String, String> facts = new TreeMap<>();
    run.out()
        .lines()
        .map(line -> line.split("=", 2))
        .filter(fact -> !fact[0].matches("process|hostname|imports"))
        .forEach(fact -> facts.put(service + " " + fact[0], fact[1]));
    return facts;
  }

  private void observe(String service, String container, Map<String, String> facts) {
    String mark = "" + marks.getOrDefault(service, 0);
    cluster
        .engine("n1", "exec", container, "sh", "-c", SEE, "see", mark, container("db"))
        .orFail()
        .lines()
        .map(line -> line.split("=", 2))
        .forEach(fact -> facts.put(service + " " + fact[0], fact[1]));
    for (String key : List.of(service + " process", service + " hostname")) {
      String value = facts.getOrDefault(key, "");
      identities.put(key, value);
      facts.put(key, value.equals(marked.get(key)) ? "same" : "new");
    }
  }
}
