package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.linux.MissingPrivilege;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.io.IOException;
import java.util.List;

/** Reports privileges that the kernel denies this daemon, and what does not work without them. */
public record RightsCheck() implements Check {
  @Override
  public void run(Notes notes) throws IOException {
    List<MissingPrivilege> missing = MissingPrivilege.all();
    missing.forEach(
        privilege ->
            notes
                .about("privilege", privilege.what())
                .note(FindingCode.PRIVILEGE_MISSING, privilege.toString(), null));
    if (missing.isEmpty()) {
      notes.ok("meshd has all the privileges that it can use");
    }
  }
}
