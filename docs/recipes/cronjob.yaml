# One CronJob for each broker, on the broker's node: a volume that is mounted there can be
# mounted a second time, read-only (ReadWriteOnce, not ReadWriteOncePod). Another volume has
# the state directories of all brokers. Build the image in a clone, and push it to your registry:
#
#   podman build -t registry.example.com/kafsck . && podman push registry.example.com/kafsck
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: kafsck
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kafsck-scrub-kafka-0
  labels: {app: kafsck}
spec:
  schedule: "17 1 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0 # another try finds the same errors
      template:
        metadata:
          labels: {app: kafsck}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          affinity: # on the node of the broker
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    # The pod of a StatefulSet has statefulset.kubernetes.io/pod-name instead.
                    matchLabels: {strimzi.io/pod-name: my-cluster-brokers-0}
          securityContext:
            runAsNonRoot: true
            runAsUser: 1001 # the broker's, so that the files can be read
            runAsGroup: 1001
            seccompProfile: {type: RuntimeDefault}
          # Kubernetes creates a subPath as root, and by default applies no fsGroup to a
          # ReadWriteMany volume. Under Pod Security "restricted", the job gets no pod until you
          # remove this container, and let the storage class give the volume to the broker's user.
          initContainers:
            - name: own-state
              image: docker.io/library/busybox:1.37
              command: [chown, "1001:1001", /state]
              securityContext:
                runAsNonRoot: false
                runAsUser: 0
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL], add: [CHOWN]}
              volumeMounts:
                - {name: state, mountPath: /state, subPath: kafka-0}
          containers:
            - name: kafsck
              image: registry.example.com/kafsck:latest
              # Old data is verified again within the period --every. The rate must suffice for a day's writes too.
              args: [scrub, --format, json, --state, /state, --every, 28d, --rate-limit, 50MB/s, --workers, "1", /data-0/kafka-log0]
              resources:
                requests: {cpu: 200m, memory: 128Mi}
                limits: {memory: 512Mi}
              securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: data-0, mountPath: /data-0, readOnly: true}
                - {name: state, mountPath: /state, subPath: kafka-0}
          volumes:
            - name: data-0
              persistentVolumeClaim: {claimName: data-0-my-cluster-brokers-0, readOnly: true}
            - name: state
              persistentVolumeClaim: {claimName: kafsck}
---
# Compares the replicas of the cluster, by the digests of all brokers.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kafsck-compare
  labels: {app: kafsck}
spec:
  schedule: "17 9 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app: kafsck}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 1001, runAsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: kafsck
              image: registry.example.com/kafsck:latest
              args: [compare, /state/kafka-0/digest.kfd, /state/kafka-1/digest.kfd, /state/kafka-2/digest.kfd]
              resources:
                requests: {cpu: 200m, memory: 128Mi}
                limits: {memory: 1Gi}
              securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              volumeMounts:
                - {name: state, mountPath: /state, readOnly: true}
          volumes:
            - name: state
              persistentVolumeClaim: {claimName: kafsck, readOnly: true}
