<?xml version="1.0" encoding="utf-8"?>
<Suppressions>
  <!-- Null means the node's mode. -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Toystore.Server.Resp.RespDoorOptions.get_Mode</Target>
  </Suppression>
</Suppressions>
