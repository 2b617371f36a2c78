<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>meshd</short>
  <description>Traffic between the nodes of a meshd cluster: control, gossip and VXLAN. Allow it from the other nodes only, because VXLAN is not authenticated.</description>
  <port protocol="tcp" port="2377"/>
  <port protocol="tcp" port="7946"/>
  <port protocol="udp" port="7946"/>
  <port protocol="udp" port="4789"/>
</service>
