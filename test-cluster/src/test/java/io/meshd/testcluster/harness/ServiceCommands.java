package io.meshd.testcluster.harness;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Creates services whose tasks are processes, waits for their tasks, and runs commands in them. */
public final class ServiceCommands {
  private final Cluster cluster;

  public ServiceCommands(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Creates a service and waits until all its tasks run. */
  public void create(String name, List<String> options, String... command) {
    start(name, options, command);
    awaitConverged(name);
  }

  /** Creates a service of page servers (see {@link Cluster#pageServer}) and waits for its tasks. */
  public void createPageServer(String name, String... options) {
    create(name, List.of(options), Cluster.pageServer(), "80");
  }

  public void startPageServer(String name, String... options) {
    start(name, List.of(options), Cluster.pageServer(), "80");
  }

  /** Creates a service of idle tasks, in which a test runs commands, without waiting for them. */
  public void startIdle(String name, String... options) {
    start(name, List.of(options), "sleep", "1000000");
  }

  /** Creates a service without waiting for its tasks. */
  public void start(String name, List<String> options, String... command) {
    List<String> line = new ArrayList<>(List.of("service", "create", "--runtime", "process", "-d"));
    line.addAll(List.of("--name", name));
    line.addAll(options);
    line.addAll(List.of(command));
    cluster.meshctl(line);
  }

  public void remove(String... names) {
    List<String> line = new ArrayList<>(List.of("service", "rm"));
    line.addAll(List.of(names));
    cluster.meshctl(line);
  }

  /** Returns what a Go template makes of a service's {@code inspect}. */
  public String inspect(String service, String format) {
    return cluster.meshctl(List.of("service", "inspect", "--format", format, service)).strip();
  }

  /** Waits until all tasks of these services run. */
  public void awaitConverged(String... names) {
    await("all tasks of " + List.of(names))
        .until(() -> convergedServices().containsAll(List.of(names)));
  }

  /** Returns the services that have tasks, all of them running. */
  private List<String> convergedServices() {
    return cluster
        .meshctl(List.of("service", "ls", "--format", "{{.Name}} {{.Replicas}}"))
        .lines()
        .filter(line -> line.matches("\\S+ ([1-9]\\d*)/\\1\\b.*"))
        .map(line -> line.replaceFirst(" .*", ""))
        .toList();
  }

  /** Scales a service and waits for exactly so many running tasks. */
  public List<Task> scale(String service, int replicas) {
    cluster.meshctl(List.of("service", "scale", "-d", service + "=" + replicas));
    return awaitRunning(service, replicas);
  }

  /** Updates a service and waits until new tasks, as many as before, have replaced all others. */
  public List<Task> update(String service, String... options) {
    // A service has converged even if its tasks do not listen yet, so these count too.
    List<Task> before =
        all(service).stream().filter(task -> task.state().equals("Running")).toList();
    List<String> line = new ArrayList<>(List.of("service", "update", "-d"));
    line.addAll(List.of(options));
    line.add(service);
    cluster.meshctl(line);
    return await("update of " + service)
        .until(
            () -> running(service),
            now ->
                now.size() == before.size() && now.stream().noneMatch(task -> task.isIn(before)));
  }

  /** Returns the command line of a program in {@link io.meshd.testcluster.peer}. */
  public static String[] program(Class<?> main, String... args) {
    List<String> line = new ArrayList<>();
    line.add(System.getProperty("java.home") + "/bin/java");
    line.addAll(List.of("-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    // Nodes share /tmp, where processes with equal IDs would complain about each other's file.
    line.addAll(List.of("-XX:-UsePerfData", "-cp"));
    line.add(Cluster.folder().resolve("target/classes").toString());
    line.add(main.getName());
    line.addAll(List.of(args));
    return line.toArray(String[]::new);
  }

  /** Returns the command line of a dnsmasq that knows only its options, and logs each query. */
  public static String[] nameServer(String... options) {
    List<String> line = new ArrayList<>();
    line.addAll(List.of("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv"));
    line.addAll(List.of("--no-hosts", "--user=root", "--pid-file", "--log-queries"));
    line.add("--log-facility=/dev/stdout");
    line.addAll(List.of(options));
    return line.toArray(String[]::new);
  }

  /** Returns all tasks of a service, ended ones too. */
  public List<Task> all(String service) {
    String format = "{{.ID}}|{{.Name}}|{{.Node}}|{{.CurrentState}}|{{.DesiredState}}";
    return cluster
        .meshctl(List.of("service", "ps", "--no-trunc", "--format", format, service))
        .lines()
        .map(line -> line.split("\\|", -1))
        .map(
            f ->
                new Task(
                    f[0],
                    f[1].replaceFirst("^ *\\\\_ *", ""),
                    f[2],
                    f[3].replaceFirst(" .*", ""),
                    f[4]))
        .toList();
  }

  /** Returns the running tasks that listen on all their published ports. */
  public List<Task> running(String service) {
    // In this order: a task that starts between the two requests must not count as listening.
    List<Task> tasks = all(service);
    Set<String> opening = opening();
    return tasks.stream()
        .filter(task -> task.state().equals("Running") && !opening.contains(task.id()))
        .toList();
  }

  private Set<String> opening() {
    Set<String> ids = new HashSet<>();
    new NodeApi(cluster.state(), "n1")
        .ask("GET", "/tasks", null, Duration.ofSeconds(60))
        .body()
        .forEach(
            task -> {
              if (task.path("Status").path("Message").asText().contains("not listening")) {
                ids.add(task.path("ID").asText());
              }
            });
    return ids;
  }

  /**
   * Waits for exactly so many running tasks, none of which is to end. When a node returns, its old
   * tasks are shown as running until the node reports their end.
   */
  public List<Task> awaitRunning(String service, int count) {
    return await()
        .until(
            () -> running(service),
            tasks -> tasks.size() == count && tasks.stream().allMatch(Task::isWanted));
  }

  /** Waits until the service has exactly one running task. */
  public Task awaitTask(String service) {
    return awaitRunning(service, 1).getFirst();
  }

  /** Runs a command in a task, by {@code meshctl exec} on its node. */
  public CommandResult exec(Task task, String... command) {
    List<String> line = new ArrayList<>(List.of("exec", task.id()));
    line.addAll(List.of(command));
    return cluster.meshctl(task.node(), line.toArray(String[]::new));
  }

  public String sh(Task task, String script) {
    return exec(task, "sh", "-c", script).orFail();
  }

  /**
   * Sends so many requests from the task to a name or address, each on a new connection. None may
   * fail. Returns the distinct pages.
   */
  public Set<String> pages(Task task, String server, int requests) {
    String url = "http://" + server + "/?[1-" + requests + "]";
    String curl = "curl -sf -m 60 --fail-early -H 'Connection: close' '" + url + "'";
    return new TreeSet<>(sh(task, curl).lines().toList());
  }

  /**
   * Pings from the task, one after the other. Each must be answered: ping itself waits for the last
   * of several answers only for its interval, which a busy machine exceeds.
   *
   * @param target name or address, perhaps after options of ping
   */
  public String ping(Task task, int times, String target) {
    String ping = "ping -c 1 -W 60 " + target;
    return sh(task, "for i in $(seq " + times + "); do " + ping + " || exit 1; done");
  }

  /** Returns the IPv4 address of a network device in the task. */
  public String address(Task task, String device) {
    return addressWithPrefix(task, device).replaceFirst("/.*", "");
  }

  /** Returns the same with the length of its prefix: {@code 10.0.1.5/24}. */
  public String addressWithPrefix(Task task, String device) {
    String line = sh(task, "ip -4 -o addr show dev " + device);
    return line.replaceFirst(".* inet ([0-9./]+) .*", "$1").strip();
  }
}
