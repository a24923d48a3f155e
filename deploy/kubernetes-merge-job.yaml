# Merges the shards of kubernetes-indexed-job.yaml, whose ConfigMap it reads. Apply it after that job has ended.
# The job fails if the sweep found a failure or a shard did not finish. Its log is the report.
apiVersion: batch/v1
kind: Job
metadata:
  name: odradek-merge
spec:
  backoffLimit: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: odradek
          image: registry.example/odradek:latest
          envFrom:
            - configMapRef: { name: odradek-sweep }
          command: ["/bin/bash", "-c"]
          args:
            - |
              set -euo pipefail
              # The results of a killed pod look like those of a pod that ran out of budget, so only `finished` tells them apart.
              # Unfinished shards are left out, so that the JUnit file reports them as missing too.
              finished=() status=0
              for ((shard = 0; shard < SHARDS; shard++)); do
                if [ -f "$RESULTS/$shard/finished" ]; then
                  finished+=("$RESULTS/$shard")
                else
                  echo "error: shard $shard/$SHARDS did not finish; wait for job/odradek-sweep, or apply it again to resume" >&2
                  status=1
                fi
              done
              rm -f "$RESULTS/merged/junit.xml"
              [ ${#finished[@]} -gt 0 ] || exit 1
              mkdir -p "$RESULTS/merged"
              odradek merge --junit "$RESULTS/merged/junit.xml" --ledger "$RESULTS/merged/ledger.jsonl" "${finished[@]}"
              exit "$status"
          resources:
            requests: { cpu: "1", memory: 4Gi }
            limits: { memory: 4Gi }
          volumeMounts:
            - { name: results, mountPath: /results }
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: odradek-results
