# Saves the zone of this pod's node for start.sh.
if ! fetch "/api/v1/nodes/$NODE" || [ -z "$(member "$LABEL")" ]; then
    echo "Node $NODE has no label $LABEL. Add it, or change rack.label or rack.from." >&2
    exit 1
fi
member "$LABEL" >"${TMPDIR:-/tmp}/rack"
