# The hooks run the image of image.tag, which can be older than the chart. They therefore use only the exit codes and
# JSON fields of released commands, and never the text of an error.
service=$BROKER_BOOTSTRAP

# connect: lets later commands bootstrap from every running broker, because the Service can route to a pod that is
# stopping. Only this read is retried, for 30 s: a command that failed may have taken effect.
connect() {
    retry_until=''
    until cluster=$(broker cluster status --format json); do
        [ $? = 1 ] || return 1
        # Counted from the first failure, which may itself be a long timeout.
        [ -n "$retry_until" ] || retry_until=$(($(date +%s) + 30))
        [ "$(date +%s)" -lt "$retry_until" ] || return 1
        sleep 1
    done
    cluster=$(echo "$cluster" | tr -d ' \n')
    BROKER_BOOTSTRAP=$(echo "$cluster" | grep -o '"address":"[^"]*' | cut -d '"' -f 4 | tr '\n' ,)$service
}

# is_running ID: whether the broker ran at the last "connect".
is_running() {
    echo "$cluster" | grep -qF "\"id\":$1,"
}

# has_replicas ID: succeeds if the broker has any, unless it is stopped and no other broker can take them.
has_replicas() {
    echo "$cluster" | grep -q "\"id\":$1,[^}]*\"replicas\":[1-9]" \
        || broker cluster decommission "$1" --plan --format json 2>/dev/null | grep -qF '"topic"'
}

# membership ID: prints "member" for a registered broker or a voter, "unknown" for another id, or nothing on an error.
membership() {
    if check=$(broker cluster can-stop "$1" --format json 2>/dev/null) || [ $? != 2 ]; then
        [ -z "$check" ] || echo member
    else
        echo unknown
    fi
}
