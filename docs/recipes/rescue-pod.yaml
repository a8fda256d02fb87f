# A pod in which kafsck works on the volume of one broker: see docs/kubernetes.md. Replace
# NODE and CLAIM, and check the ids. It only waits; kafsck is copied into it.
apiVersion: v1
kind: Pod
metadata:
  name: kafsck
spec:
  nodeName: NODE # the broker's: a ReadWriteOnce volume can be mounted twice only there
  restartPolicy: Never
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  # The broker's user and groups. Don't set fsGroup: Kubernetes would change every file.
  securityContext:
    runAsNonRoot: true
    runAsUser: 1001
    runAsGroup: 0
    supplementalGroups: [1001]
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: kafsck
      image: docker.io/library/busybox:1.37
      command: [sleep, "604800"]
      workingDir: /work
      resources:
        requests: {cpu: 200m, memory: 256Mi}
        limits: {memory: 2Gi}
      securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: work, mountPath: /work}
        - {name: data, mountPath: /volume}
  volumes:
    - name: work
      emptyDir: {}
    - name: data
      persistentVolumeClaim: {claimName: CLAIM}
