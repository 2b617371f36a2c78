package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.host.linux.UserNamespace;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The user that a task runs as.
 *
 * @param prefix words before the command that change to that user; empty for the daemon's own
 */
record RunAs(int uid, int gid, String home, List<String> prefix) {
  private static final RunAs ROOT = new RunAs(0, 0, "/root", List.of());

  /**
   * A task with restricted egress is not root, and gains nothing by setuid or file capabilities.
   */
  static RunAs forTask(DesiredTask task) throws IOException {
    RunAs user = of(task.user());
    if (!task.hasRestrictedEgress()) {
      return user;
    }
    if (user.uid == 0) {
      throw new IOException(
          "io.meshd.allow-to cannot restrict a user with uid 0: set another user");
    }
    List<String> prefix = new ArrayList<>(user.prefix);
    prefix.addAll(1, List.of("--no-new-privs", "--inh-caps=-all"));
    return new RunAs(user.uid, user.gid, user.home, prefix);
  }

  /**
   * @param user name, uid, or either with :group; null or empty for root. As in Docker, a group
   *     replaces all of the user's groups (moby/sys, user/user.go)
   * @throws IOException in Docker's words for an unknown user or group
   */
  static RunAs of(@Nullable String user) throws IOException {
    if (user == null || user.isEmpty() || user.equals("root") || user.equals("0")) {
      return ROOT;
    }
    String[] parts = user.split(":", 2);
    // passwd(5): name:password:uid:gid:comment:home:shell
    String[] entry = find("/etc/passwd", parts[0]);
    int uid;
    int gid;
    String home = "/";
    if (entry != null) {
      uid = Integer.parseInt(entry[2]);
      gid = Integer.parseInt(entry[3]);
      home = entry[5];
    } else if (numeric(parts[0])) {
      uid = Integer.parseInt(parts[0]);
      gid = 0;
    } else {
      throw new IOException(
          "unable to find user " + parts[0] + ": no matching entries in passwd file");
    }
    boolean hasGroup = parts.length == 2 && !parts[1].isEmpty();
    if (hasGroup) {
      String[] group = find("/etc/group", parts[1]);
      if (group == null && !numeric(parts[1])) {
        throw new IOException(
            "unable to find group " + parts[1] + ": no matching entries in group file");
      }
      gid = Integer.parseInt(group == null ? parts[1] : group[2]);
    }
    if (!UserNamespace.own().hasUser(uid)) {
      throw new IOException(
          ("unable to find user %s: this node runs in a user namespace without uid %s (package"
                  + " uidmap, /etc/subuid)")
              .formatted(parts[0], uid));
    }
    return new RunAs(
        uid,
        gid,
        home,
        List.of(
            ToolRun.find("setpriv"),
            "--reuid=" + uid,
            "--regid=" + gid,
            entry == null || hasGroup ? "--clear-groups" : "--init-groups",
            "--"));
  }

  /** The line of a name (field 1) or, if there is none, of an ID (field 3). */
  private static String @Nullable [] find(String file, String key) throws IOException {
    String[] byId = null;
    for (String line : Files.readAllLines(Path.of(file))) {
      String[] fields = line.split(":", -1);
      if (fields.length < 3) {
        continue;
      }
      if (fields[0].equals(key)) {
        return fields;
      }
      if (fields[2].equals(key)) {
        byId = fields;
      }
    }
    return byId;
  }

  private static boolean numeric(String text) {
    return !text.isEmpty()
        && text.length() < 10
        && text.chars().allMatch(c -> c >= '0' && c <= '9');
  }
}
