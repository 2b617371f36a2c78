<?xml version="1.0" encoding="utf-8"?>
<zone target="ACCEPT">
  <short>meshd</short>
  <description>The bridges of meshd's process tasks. Allows traffic from tasks, as the docker zone does for containers. It allows no traffic to them.</description>
  <!-- Wildcards: firewalld rejects its configuration if another zone has exactly the same name. -->
  <interface name="mesh_bridge+"/>
  <interface name="mesh_gwbridge+"/>
</zone>
