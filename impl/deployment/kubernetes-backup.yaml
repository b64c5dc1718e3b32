# A daily backup of the server kv-0 of kubernetes.yaml, to a volume of its own. It needs Kubernetes 1.27 or newer.
#
#   kubectl apply -f kubernetes-backup.yaml
#   kubectl create job --from=cronjob/kv-0-backup first-backup    # One backup now.
#   kubectl logs --follow --pod-running-timeout=5m job/first-backup
#
# The job contacts the server over a socket in its data folder, so it runs on the same node and mounts the same volume.
# ReadWriteOnce allows that; ReadWriteOncePod does not, nor do sandboxes that give each pod its own kernel.
# On nodes that enforce SELinux, kv-0 must already run with the level that the job has: first upgrade the pods to
# kubernetes.yaml, as in its header. Otherwise the job relabels the volume, and kv-0 is denied its own data.
# While kv-0 is down, jobs fail. To back up another server as well:
#
#   sed s/kv-0/kv-1/g kubernetes-backup.yaml | kubectl apply -f -

apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: kv-0-backups
spec:
  # The node of kv-0 must be able to mount it. With zones, use a storage class with WaitForFirstConsumer.
  accessModes: [ReadWriteOnce]
  resources:
    # Space for one backup more than are kept.
    requests: { storage: 20Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kv-0-backup
spec:
  schedule: "0 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A job that hangs, or finds no node, would prevent all later ones.
      activeDeadlineSeconds: 3600
      template:
        metadata:
          # Not app: kv, which would make it a server for the Service and the disruption budget.
          labels: { app: kv-backup }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            fsGroup: 1000
            # Leaves the permissions of the running server's files as they are.
            fsGroupChangePolicy: OnRootMismatch
            # The same as in kubernetes.yaml.
            seLinuxOptions: { level: "s0:c401,c411" }
            seccompProfile: { type: RuntimeDefault }
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: { statefulset.kubernetes.io/pod-name: kv-0 }
          containers:
            - name: backup
              image: ironfleet
              args: [backup, /data/store, /backups, --keep, "14"]
              resources:
                requests: { cpu: 100m, memory: 256Mi }
                limits: { memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: data, mountPath: /data, readOnly: true }
                - { name: backups, mountPath: /backups }
          volumes:
            - name: data
              persistentVolumeClaim: { claimName: data-kv-0 }
            - name: backups
              persistentVolumeClaim: { claimName: kv-0-backups }
