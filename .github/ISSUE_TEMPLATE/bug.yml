name: Bug report
description: meshd does something wrong, or behaves differently from its documentation.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Do not report a vulnerability here: use "Report a vulnerability" under the Security tab.
        `docs/reference/LIMITS.md` lists the known limits, with workarounds.
        Remove join tokens, unlock keys and passwords from everything that you paste.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Give the commands or the stack file that show it. If Docker Swarm behaves differently, say how.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of meshctl doctor --all
      description: >-
        Run it on a manager. If no manager works, run `meshctl doctor --local --all` on the affected node. If meshd
        does not start, say so. The output has your nodes' and services' names and addresses.
      render: text
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: The output of `meshctl version`, `meshctl node ls` and `uname -srm`, your distribution, and the Docker Engine's version.
      render: text
    validations:
      required: true
  - type: textarea
    id: log
    attributes:
      label: Log and trace
      description: The affected node's `journalctl -u meshd` around that time. If a connection fails, add `meshctl trace SOURCE DESTINATION:PORT`.
      render: text
