using System.Globalization;
using Toystore.Cli.Certificates;

namespace Toystore.Cli.Init;

/// <summary>
/// Creates manifests for <c>kubectl apply --kustomize</c>, which turns <c>cluster.json</c> into a ConfigMap and <c>toystore.env</c> into a
/// Secret. The Helm chart in <c>deploy/helm/toystore</c> renders the same objects, and a test compares the two.
/// </summary>
internal static class KubernetesFiles
{
    // A rolling update of Parallel pods deletes one while another is down, and ignores the disruption budget. Evictions obey it.
    private const string Restart = """
        #!/bin/sh
        # Restarts the pods one at a time, to apply a new image or new settings. Arguments go to kubectl: sh restart.sh --context prod
        # The disruption budget refuses an eviction while another pod is down. This script stops then, and can be run again.
        set -eu
        namespace=NAMESPACE
        set -- --namespace "$namespace" "$@"
        state='jsonpath={.metadata.uid} {.status.conditions[?(@.type=="Ready")].status}'
        pods=$(kubectl "$@" get pods --selector app=toystore --output 'jsonpath={.items[*].metadata.name}')
        [ -n "$pods" ] || { echo "There is no pod of Toystore in the namespace $namespace." >&2; exit 1; }
        for pod in $pods; do
          old=$(kubectl "$@" get pod "$pod" --output "$state")
          printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"}}' "$pod" |
            kubectl "$@" create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" --filename - >/dev/null ||
            { echo "$pod was not restarted. If another pod is not ready, fix that one first." >&2; exit 1; }
          echo "Waiting for the new $pod to be ready."
          while :; do
            sleep 2
            new=$(kubectl "$@" get pod "$pod" --ignore-not-found --output "$state")
            if [ "${new% *}" != "${old% *}" ] && [ "${new#* }" = True ]; then break; fi
          done
        done
        """;

    // A StatefulSet can only drop its last pod, and does not wait for the data to move.
    private const string Scale = """
        #!/bin/sh
        # Adds or retires members, one at a time, until there are COUNT. More arguments go to kubectl: sh scale.sh 5 --context prod
        # It can be run again if it was interrupted.
        set -eu
        namespace=NAMESPACE
        wanted=${1:-}
        case $wanted in [1-9] | [1-9][0-9]) shift ;; *) echo "usage: sh scale.sh COUNT, from 1 to 99" >&2; exit 2 ;; esac
        set -- --namespace "$namespace" "$@"
        manifest=$(dirname "$0")/toystore.yaml
        count=$(kubectl "$@" get statefulset toystore --output 'jsonpath={.spec.replicas}')

        scale() {
          if [ -f "$manifest" ]; then # or the next `kubectl apply` would undo this
            sed "s/^  replicas: [0-9]*/  replicas: $count/" "$manifest" >"$manifest.new"
            mv "$manifest.new" "$manifest"
          fi
          kubectl "$@" scale statefulset toystore --replicas "$count"
        }

        # Prints the id of the member in the last pod, if it has one.
        last_member() {
          topology=$(kubectl "$@" exec toystore-0 -- /app/toystore topology show --json --timeout 30s) ||
            { echo "The members cannot be changed now. If a pod is not ready, fix that one first." >&2; exit 1; }
          echo "$topology" | awk -F '"' -v pod="toystore-$((count - 1))." '$2 == "id" { id = $4 } $2 == "peer" && index($4, pod) == 1 { print id }'
        }

        while [ "$count" -lt "$wanted" ]; do
          pod=toystore-$count{PUBLISH}
          count=$((count + 1))
          scale "$@"
          echo "Waiting for $pod to join."
          until [ "$(kubectl "$@" get pod "$pod" --ignore-not-found --output 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')" = True ]; do
            sleep 2
          done
        done

        while [ "$count" -gt "$wanted" ]; do
          member=$(last_member "$@")
          if [ -n "$member" ]; then
            kubectl "$@" exec toystore-0 -- /app/toystore cluster leave "$member" --watch
            member=$(last_member "$@")
            [ -z "$member" ] || { echo "$member is still a member, so its pod stays." >&2; exit 1; }
          fi
          count=$((count - 1))
          scale "$@"{UNPUBLISH}
          echo "toystore-$count is retired. To free its disk: kubectl --namespace $namespace delete pvc data-toystore-$count"
        done
        """;

    // The keys have the names that cert-manager uses.
    private const string TlsSecret = $"""

          - name: toystore-tls
            type: kubernetes.io/tls
            files:
              - tls.crt={InitCertificates.Folder}/{CertificateFolder.Shared}.pem
              - tls.key={InitCertificates.Folder}/{CertificateFolder.Shared}.key
              - ca.crt={InitCertificates.Folder}/ca.pem
        """;

    // For joining, and for the commands that run inside a pod.
    private const string TlsVariables = """

                    - { name: TOYSTORE_CA, value: /etc/toystore-tls/ca.crt }
                    - { name: TOYSTORE_NODES, value: "https://127.0.0.1:8101" }
        """;

    // NodePorts hide the clients' addresses, by which the Sentinels would otherwise choose a master.
    private const string OneMaster = """

                    - { name: TOYSTORE_REDIS_MASTER, value: hub }
        """;

    private const string TlsMount = """

                    - { name: tls, mountPath: /etc/toystore-tls, readOnly: true }
        """;

    private const string TlsVolume = """

                - name: tls
                  secret: { secretName: toystore-tls, defaultMode: 288 } # 0440
        """;

    public static InitRun Of(InitPlan plan, string directory) =>
        new(
            [
                new InitFile(
                    "toystore.yaml",
                    "StatefulSet, services and disruption budget",
                    Manifests(plan) + string.Concat(plan.PublicHost is null ? [] : plan.Hosts.Select((_, index) => NodePorts(plan, index)))
                ),
                new InitFile(
                    "kustomization.yaml",
                    "combines them, with cluster.json as a ConfigMap and toystore.env as a Secret",
                    Kustomization(plan.Namespace) + (plan.UsesTls ? TlsSecret : "")
                ),
                new InitFile(
                    "restart.sh",
                    "restarts the pods one at a time, after a change of the image or the settings",
                    Restart.Replace("NAMESPACE", plan.Namespace, StringComparison.Ordinal)
                ),
                new InitFile("scale.sh", "adds or retires members: sh scale.sh 5", ScaleScript(plan)),
                NodeProgram.Dockerfile,
            ],
            $$"""
            Next:
              1. {{plan.Program.BuildStep(directory)}}
                 Push it to a registry that the cluster can read, and name it there in toystore.yaml (image).
              2. {{CreateNamespace(plan)}}kubectl apply --kustomize {{InitFiles.ShellWord(directory)}}
              3. kubectl wait --namespace {{plan.Namespace}} statefulset/toystore --for 'jsonpath={.status.readyReplicas}={{plan.Hosts.Count}}' --timeout 10m
            {{Audience(plan)}}
            """
        );

    private static string Audience(InitPlan plan) =>
        plan.PublicHost is null
            ? $"""
                Applications find the cluster at {Scheme(
                    plan
                )}://toystore-clients.{plan.Namespace}.svc:8101, and Redis clients at port 7101 of that name.
                For a namespace other than {plan.Namespace}, or clients outside Kubernetes, run init with --namespace or --announce.
                """
            : $"Applications find the cluster at {Scheme(plan)}://{plan.Members[0].Http}, Redis clients at {plan.Members[0].Redis}, and Sentinel clients at {plan.SentinelOf(plan.Members[0])}. Each further node has the next port.";

    private static string CreateNamespace(InitPlan plan) =>
        plan.Namespace == "default" ? "" : $"Unless it exists: kubectl create namespace {plan.Namespace}\n     ";

    private static string Scheme(InitPlan plan) => plan.UsesTls ? "https" : "http";

    // A mesh such as Istio would take the name "http" for plain HTTP. That breaks TLS, and the upgrade to a shared connection.
    private static string AppProtocol(InitPlan plan) => plan.UsesTls ? "https" : "tcp";

    private static string TlsFlags() =>
        ", --peer-names=any, "
        + string.Join(", ", InitCertificates.Flags("/etc/toystore-tls/tls.crt", "/etc/toystore-tls/tls.key", "/etc/toystore-tls/ca.crt"));

    private static string Kustomization(string space) =>
        $"""
            apiVersion: kustomize.config.k8s.io/v1beta1
            kind: Kustomization
            namespace: "{space}" # also in cluster.json and the scripts
            resources: [toystore.yaml]
            generatorOptions:
              disableNameSuffixHash: true
            configMapGenerator:
              - name: toystore
                files: [cluster.json]
            secretGenerator:
              - name: toystore
                env: toystore.env # unlike `envs`, this also works with the kubectl of Debian 12
            """;

    // The founders' NodePorts are in the manifests, and the script manages those of later pods.
    private static string ScaleScript(InitPlan plan)
    {
        var publish = "";
        var unpublish = "";
        if (plan.PublicHost is not null)
        {
            var isFounder = FormattableString.Invariant($"[ \"$count\" -lt {plan.Hosts.Count} ]");
            var service = NodePorts(plan, "$pod", static first => FormattableString.Invariant($"$(({first} + count))"));
            publish = $"\n  {isFounder} || kubectl \"$@\" apply --filename - <<END{service}\nEND";
            unpublish = $"\n  {isFounder} || kubectl \"$@\" delete service \"toystore-$count\" --ignore-not-found";
        }

        return Scale
            .Replace("NAMESPACE", plan.Namespace, StringComparison.Ordinal)
            .Replace("{PUBLISH}", publish, StringComparison.Ordinal)
            .Replace("{UNPUBLISH}", unpublish, StringComparison.Ordinal);
    }

    private static string NodePorts(InitPlan plan, int index) =>
        NodePorts(plan, FormattableString.Invariant($"toystore-{index}"), first => (first + index).ToString(CultureInfo.InvariantCulture));

    // The function returns the pod's port for a port of the first pod.
    private static string NodePorts(InitPlan plan, string pod, Func<int, string> portOf) =>
        $$"""

            ---
            # For clients outside Kubernetes: the addresses that {{pod}} announces.
            apiVersion: v1
            kind: Service
            metadata:
              name: {{pod}}
              labels: { app: toystore }
            spec:
              type: NodePort
              publishNotReadyAddresses: true # a drained node still serves
              selector: { statefulset.kubernetes.io/pod-name: {{pod}} }
              ports:
                - { name: http, appProtocol: {{AppProtocol(plan)}}, port: 8101, nodePort: {{portOf(plan.Members[0].Http!.Port)}} }
                - { name: redis, port: 7101, nodePort: {{portOf(plan.Members[0].Redis!.Port)}} }
                - { name: sentinel, port: {{plan.SentinelPort}}, nodePort: {{portOf(plan.SentinelOf(plan.Members[0]).Port)}} }
            """;

    private static string Manifests(InitPlan plan) =>
        $$"""
            # Gives each pod a name even before it is ready, because a node is not ready until it has found the others.
            apiVersion: v1
            kind: Service
            metadata:
              name: toystore
              labels: { app: toystore }
            spec:
              clusterIP: None
              publishNotReadyAddresses: true
              selector: { app: toystore }
              ports:
                - { name: http, appProtocol: {{AppProtocol(plan)}}, port: 8101 }
                - { name: redis, port: 7101 }
                - { name: sentinel, port: {{plan.SentinelPort}} }
                - { name: peers, port: 9101 }
                - { name: gossip, port: 9101, protocol: UDP }
            ---
            # For clients: any node that is ready.
            apiVersion: v1
            kind: Service
            metadata:
              name: toystore-clients
              labels: { app: toystore }
            spec:
              selector: { app: toystore }
              ports:
                - { name: http, appProtocol: {{AppProtocol(plan)}}, port: 8101 }
                - { name: redis, port: 7101 }
                - { name: sentinel, port: 6101, targetPort: sentinel }
            ---
            apiVersion: policy/v1
            kind: PodDisruptionBudget
            metadata:
              name: toystore
              labels: { app: toystore }
            spec:
              maxUnavailable: 1
              selector:
                matchLabels: { app: toystore }
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata:
              name: toystore
              labels: { app: toystore }
            spec:
              serviceName: toystore
              replicas: {{plan.Hosts.Count.ToString(CultureInfo.InvariantCulture)}} # change it only with scale.sh
              podManagementPolicy: Parallel
              updateStrategy: { type: OnDelete } # a rolling update would ignore the disruption budget: use restart.sh
              selector:
                matchLabels: { app: toystore }
              template:
                metadata:
                  labels: { app: toystore }
                spec:
                  terminationGracePeriodSeconds: 45 # for the drain and the stop
                  securityContext:
                    runAsNonRoot: true
                    runAsUser: 1654
                    runAsGroup: 1654
                    fsGroup: 1654
                    fsGroupChangePolicy: OnRootMismatch
                    seccompProfile: { type: RuntimeDefault }
                  topologySpreadConstraints:
                    - maxSkew: 1
                      topologyKey: kubernetes.io/hostname
                      whenUnsatisfiable: ScheduleAnyway
                      labelSelector:
                        matchLabels: { app: toystore }
                  containers:
                    - name: toystore
                      image: toystore
                      args: [serve, --config, /etc/toystore/cluster.json{{(plan.UsesTls ? TlsFlags() : "")}}]
                      env:
                        - name: TOYSTORE_ID # the member at this host: toystore-0 is n1
                          valueFrom:
                            fieldRef: { fieldPath: metadata.name }
                        - { name: TOYSTORE_REDIS, value: "[::]:7101" }
                        - { name: TOYSTORE_PODS_JOIN, value: "{{Scheme(plan)}}://toystore-clients:8101" }{{(
                plan.UsesTls ? TlsVariables : ""
            )}}{{(plan.PublicHost is null ? "" : OneMaster)}}
                      envFrom:
                        - secretRef: { name: toystore }
                      ports:
                        - { name: http, containerPort: 8101 }
                        - { name: redis, containerPort: 7101 }
                        - { name: sentinel, containerPort: {{plan.SentinelPort}} }
                        - { name: peers, containerPort: 9101 }
                        - { name: gossip, containerPort: 9101, protocol: UDP }
                      startupProbe: # the health checks answer plain HTTP even with a certificate, so no probe needs a scheme
                        httpGet: { path: /health/startup, port: http }
                        periodSeconds: 2
                        failureThreshold: 300
                      livenessProbe:
                        httpGet: { path: /health/live, port: http }
                        timeoutSeconds: 5
                        failureThreshold: 6
                      readinessProbe:
                        httpGet: { path: "/health/ready?settled=true", port: http }
                        periodSeconds: 2
                        timeoutSeconds: 5
                      lifecycle:
                        preStop:
                          exec:
                            command: [/app/toystore, drain, --force, --timeout=5s, "--node={{Scheme(plan)}}://127.0.0.1:8101"]
                      resources:
                        requests: { cpu: 500m, memory: 1Gi }
                        limits: { memory: 1Gi }
                      securityContext:
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        capabilities: { drop: [ALL] }
                      volumeMounts:
                        - { name: data, mountPath: /home/app }
                        - { name: cluster, mountPath: /etc/toystore }
                        - { name: tmp, mountPath: /tmp }{{(plan.UsesTls ? TlsMount : "")}}
                  volumes:
                    - name: cluster
                      configMap: { name: toystore }{{(plan.UsesTls ? TlsVolume : "")}}
                    - name: tmp
                      emptyDir: {}
              volumeClaimTemplates:
                - metadata:
                    name: data
                  spec:
                    accessModes: [ReadWriteOnce]
                    resources:
                      requests: { storage: 10Gi }
            """;
}
