<?xml version="1.0" encoding="utf-8"?>
<Suppressions>
  <!-- Null means a majority of N. A fixed 2 let a read miss a write with five copies. -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Toystore.Node.ToystoreOptions.get_R</Target>
  </Suppression>
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Toystore.Node.ToystoreOptions.get_W</Target>
  </Suppression>
  <!-- Null means the cluster's mode, which differs between new and existing clusters. -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Toystore.Node.ToystoreOptions.get_RedisMode</Target>
  </Suppression>
</Suppressions>
