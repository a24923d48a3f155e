# Sets `names` to the examples that the script's arguments name, or to all of them.
all=(python go pika stomp node java jms rust)
names=("$@")
[ $# -gt 0 ] || names=("${all[@]}")
for name in "${names[@]}"; do
  if ! printf '%s\n' "${all[@]}" | grep -qxF -- "$name"; then
    echo "error: unknown example $name; the examples are: ${all[*]}" >&2
    exit 2
  fi
done
