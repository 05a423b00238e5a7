using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>Runs the chart's scripts with the image's programs, a fake <c>broker</c> and a fake clock.</summary>
public sealed class HelmHookTests
{
    private const string Script = """
        folder=$(mktemp -d)
        trap 'rm -r "$folder"' EXIT
        cd "$folder"
        cat >broker <<'END'
        #!/bin/sh
        echo "$3" >>calls
        if [ "$(grep -c . calls)" -le "$FAILURES" ]; then echo "broker: $ERROR" >&2; exit 1; fi
        if [ "$3" != 3 ]; then echo "broker: broker $3 is not registered" >&2; exit 1; fi
        echo "unregistered broker $3"
        END
        chmod +x broker
        . "$1/scripts/lib/package/system-files.sh"
        for program in "${PROGRAMS[@]}"; do ln -s "$(command -v "$program" || echo /missing)" "$program"; done
        export PATH="$folder" TMPDIR="$folder" REPLICAS=3 BROKER_BOOTSTRAP=service:9092 FAILURES="$2" ERROR="$3"
        sh -euc 'now=0; date() { echo $now; }; sleep() { now=$((now + $1)); }
            . "$0/retry.sh"; . "$0/unregister.sh"' "$1/cluster-configs/helm/broker/files" 2>&1
        echo "calls: $(grep -c . calls)"
        """;

    [Theory]
    [InlineData(2, "no connection to service:9092: Connection refused", "unregistered broker 3", 4)]
    [InlineData(1, "the connection to service:9092 was lost: the broker closed it", "unregistered broker 3", 3)]
    [InlineData(1, "service:9092 did not respond to Metadata within 30 s", "unregistered broker 3", 3)]
    [InlineData(1, "the connection to broker-0:9092 was lost: the broker closed it", "unregister 3' yourself.", 1)]
    [InlineData(99, "no connection to service:9092: Connection refused", "unregister 3' yourself.", 31)]
    [InlineData(1, "broker 3 has replicas", "unregister 3' yourself.", 1)]
    public async Task A_hook_retries_only_failed_connections_and_not_forever(
        int failures, string error, string result, int calls)
    {
        string output = await ChildProcess.RunAsync("bash", ["-ec", Script, "bash", Tree.Root, $"{failures}", error]);

        Assert.Contains(error, output);
        Assert.EndsWith($"{result}\ncalls: {calls}\n", output);
    }
}
