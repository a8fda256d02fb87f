# A pod in which kafsck works on the volume of a broker that has no pod. It only waits for kafsck to be copied into it.
# docs/kubernetes.md shows how to fill in the claim, its path and the ids.
#
# If the broker mounts a subPath, add it below. If the broker's pod still exists, also add its nodeName, because a
# ReadWriteOnce claim can only be mounted twice on the same node. A ReadWriteOncePod claim can't be mounted twice at all.
apiVersion: v1
kind: Pod
metadata:
  name: kafsck
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  # The broker's user and group. Don't set fsGroup: Kubernetes would change every file.
  securityContext:
    runAsNonRoot: true
    runAsUser: 1001
    runAsGroup: 0
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: kafsck
      image: docker.io/library/busybox:1.37
      command: [sleep, "604800"]
      workingDir: /tmp
      resources:
        requests: {cpu: 200m, memory: 256Mi}
        limits: {memory: 2Gi}
      securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: work, mountPath: /tmp}
        - {name: data, mountPath: MOUNT}
  volumes:
    - name: work
      emptyDir: {}
    - name: data
      persistentVolumeClaim: {claimName: CLAIM}
