package io.meshd.testcluster.hosts;

import java.util.List;

/**
 * A service whose first task reaches a state and stays there.
 *
 * @param create the arguments of {@code service create}
 * @param before a pattern for the task's state before the action
 * @param action a script for the manager, with the service in {@code $s}
 * @param after a pattern for its state and desired state afterwards, as in {@code failed/shutdown}
 */
record TaskCase(String name, String create, String before, String action, String after) {
  private static final String IDLE = " --init $image sleep 9999";
  private static final String STUBBORN = " $image sleep 9999";
  private static final String ONCE = "--restart-condition none ";
  private static final String DELAYED = "--restart-delay 1h ";
  private static final String CRASH = " $image sh -c 'sleep 2; exit 3'";
  private static final String NOT_HEALTHY = "--health-cmd false --health-interval 1h";
  private static final String CHECKED = "--health-interval 2s --health-retries 1 --health-cmd ";
  private static final String UPDATE = "docker service update -d --no-resolve-image --force $s";
  private static final String CONTAINER = " $(docker ps -qf \"name=^$s\\.\")";

  static final List<TaskCase> ON_MANAGER =
      List.of(
          running(
              "evicted",
              ONCE + "--constraint node.labels.c!=d" + IDLE,
              "docker node update --label-add c=d $(hostname)",
              "(rejected|shutdown)/shutdown"),
          of("unplaced", "--constraint node.labels.a==b" + IDLE, "pending/running"),
          of("pulling", "127.0.0.1:5000/slow", "preparing/running"),
          of("starting", NOT_HEALTHY + IDLE, "starting/running"),
          of(
              "running",
              "-l a=b --container-label c=d -e E=f --generic-resource ssd=2" + IDLE,
              "running/running"),
          of("global", "--mode global --generic-resource gpu=1" + IDLE, "running/running"),
          of("overlay", "--network plain" + IDLE, "running/running"),
          of("tuned", "--network tuned" + IDLE, "running/running"),
          of("bridge", "--network local" + IDLE, "running/running"),
          of("host", "--network host" + IDLE, "running/running"),
          of(
              "published",
              "-p 8080:80 -p mode=host,published=8081,target=80 --init $image httpd -f",
              "running/running"),
          of("completed", ONCE + "$image sleep 2", "complete/shutdown"),
          of("completed-delayed", DELAYED + "$image sleep 2", "complete/shutdown"),
          of("crashed", ONCE + "--network plain -p mode=host,target=80" + CRASH, "failed/shutdown"),
          of("crashed-delayed", DELAYED + CRASH, "failed/shutdown"),
          of("never-healthy", ONCE + CHECKED + "false" + IDLE, "failed/shutdown"),
          of("no-command", ONCE + "$image /missing", "failed/shutdown"),
          of("not-executable", ONCE + "$image /etc/passwd", "failed/shutdown"),
          of("no-image", ONCE + "127.0.0.1:5000/missing", "rejected/shutdown"),
          of(
              "no-mount",
              ONCE + "--mount type=bind,src=/missing,dst=/m" + IDLE,
              "rejected/shutdown"),
          of("job-running", "--mode replicated-job" + IDLE, "running/complete"),
          of("job-completed", "--mode global-job $image sleep 2", "complete/complete"),
          of("job-crashed-delayed", DELAYED + "--mode replicated-job" + CRASH, "failed/shutdown"),
          running("killed", ONCE + IDLE, "docker kill" + CONTAINER, "failed/shutdown"),
          running(
              "unhealthy",
              ONCE + CHECKED + "'test ! -e /ill'" + IDLE,
              "docker exec" + CONTAINER + " touch /ill",
              "failed/shutdown"),
          running("replaced", IDLE, UPDATE, "shutdown/shutdown"),
          running(
              "replaced-by-force",
              "--stop-grace-period 1s" + STUBBORN,
              UPDATE,
              "shutdown/shutdown"),
          running(
              "stopping",
              "--stop-grace-period 1h -p mode=host,published=8082,target=80 $image httpd -f",
              UPDATE,
              "running/shutdown"),
          running(
              "scaled-down",
              "--stop-grace-period 1h" + STUBBORN,
              "docker service scale -d $s=0",
              "running/(remove|shutdown)"),
          new TaskCase(
              "replaced-starting", NOT_HEALTHY + IDLE, "starting", UPDATE, "shutdown/shutdown"),
          new TaskCase(
              "replaced-pulling",
              "127.0.0.1:5000/slow:2",
              "preparing",
              UPDATE,
              "shutdown/shutdown"),
          // Last, because Swarm rejects this task when its node gets a label or a network.
          of("unplaced-global", "--mode global --reserve-cpu 999" + IDLE, "pending/running"));

  static final TaskCase DRAINED =
      running(
          "drained", IDLE, "docker node update --availability drain $worker", "shutdown/shutdown");
  static final TaskCase NODE_DOWN = running("node-down", IDLE, "", ".*/shutdown");

  private static TaskCase of(String name, String create, String after) {
    return new TaskCase(name, create, ".*", "", after);
  }

  private static TaskCase running(String name, String create, String action, String after) {
    return new TaskCase(name, create, "running", action, after);
  }
}
