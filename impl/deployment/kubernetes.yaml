# Three servers of a replicated key-value store. First make their keys, and store them:
#
#   npx ironfleet create-certs outputdir=certs name=MyKV type=IronRSLStore \
#     addr1=kv-0.kv port1=4011 addr2=kv-1.kv port2=4011 addr3=kv-2.kv port3=4011
#   kubectl create configmap kv-service --from-file=service.txt=certs/MyKV.IronRSLStore.service.txt
#   kubectl create secret generic kv-keys \
#     --from-file=kv-0=certs/MyKV.IronRSLStore.server1.private.txt \
#     --from-file=kv-1=certs/MyKV.IronRSLStore.server2.private.txt \
#     --from-file=kv-2=certs/MyKV.IronRSLStore.server3.private.txt
#   kubectl create secret generic kv-client --from-file=key.txt=certs/MyKV.IronRSLStore.client.private.txt
#   kubectl apply -f kubernetes.yaml
#
# Keep the folder certs outside the cluster. A pod that loses its volume cannot start again: replace it with
# `ironfleet rsl-admin replace` and the administrator's key. harness/docs/operate/replace.md has the steps.
#
# A change to the pod template takes effect as you restart the pods: harness/docs/operate/upgrade.md has the steps.
#
# Clients mount kv-service and kv-client. For clients in other namespaces, write the names as kv-0.kv.NAMESPACE.

apiVersion: v1
kind: Service
metadata:
  name: kv
spec:
  clusterIP: None
  # A server is ready only after it has reached the others, on its first start and as a replacement too.
  publishNotReadyAddresses: true
  selector: { app: kv }
  ports: [{ name: kv, port: 4011 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: kv }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  serviceName: kv
  replicas: 3
  # On their first start, all servers must run at the same time. And a pod is recreated although others are not ready.
  podManagementPolicy: Parallel
  # A rollout would delete a healthy pod even while another is down. The null clears the default of an existing set.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector:
    matchLabels: { app: kv }
  template:
    metadata:
      labels: { app: kv }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "4211" }
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # The job of kubernetes-backup.yaml shares a volume, so it needs the same level. Nodes without SELinux ignore it.
        # Where the cluster assigns all pods of a namespace one level, as OpenShift does, remove it from both files.
        seLinuxOptions: { level: "s0:c401,c411" }
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: kv }
      containers:
        - name: server
          image: ironfleet
          args: [rsl-kv-server]
          env:
            - { name: IRONFLEET_SERVICE, value: /service/service.txt }
            - { name: IRONFLEET_PRIVATE, value: /keys/private.txt }
            # All addresses of the pod, IPv4 and IPv6.
            - { name: IRONFLEET_ADDR, value: "::" }
            - { name: IRONFLEET_HTTP, value: "[::]:4211" }
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: kv, containerPort: 4011 }
            - { name: http, containerPort: 4211 }
          # A large store takes a while to read.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 5
            failureThreshold: 180
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            # A new pod has a new address, and DNS caches may return the old one for 30 s. An upgrade or a drain must
            # not stop the next pod until clients have found this one. Drains ignore minReadySeconds.
            initialDelaySeconds: 45
            periodSeconds: 5
          resources:
            # At the first start, this limit gives the store its default of 256 MiB. A volume keeps the budget that it has.
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: service, mountPath: /service, readOnly: true }
            # Each server sees only its own key.
            - { name: keys, mountPath: /keys/private.txt, subPathExpr: $(POD_NAME), readOnly: true }
      volumes:
        - name: service
          configMap: { name: kv-service }
        - name: keys
          secret: { secretName: kv-keys, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
