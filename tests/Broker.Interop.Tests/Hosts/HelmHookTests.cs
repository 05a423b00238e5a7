using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>
/// Runs the chart's scripts with the image's programs, a fake <c>broker</c> and a fake clock. The cluster has the
/// running brokers 0 and 3 and the stopped broker 4, and every error has the same text.
/// </summary>
public sealed class HelmHookTests
{
    private const string Script = """
        folder=$(mktemp -d)
        trap 'rm -r "$folder"' EXIT
        cd "$folder"
        cat >broker <<'END'
        #!/bin/sh
        call="$2 $3"
        [ "$4" != --plan ] || call="plan $3"
        [ "$4" != --cancel ] || call="cancel $3"
        [ "$2" != status ] || call=status
        echo "$call" >>calls
        fail() { echo "broker: some error" >&2; exit "$1"; }
        if [ "$call" = "$FAILING" ] && [ "$(grep -cx "$call" calls)" -le "$FAILURES" ]; then fail "$CODE"; fi
        [ "$call" = status ] || [ "$BROKER_BOOTSTRAP" = b0:9092,b3:9092,service:9092 ] || fail 99
        case $call in
            status) printf '{"brokers": [{"id": 0, "address": "b0:9092", "replicas": 7},
                {"id": 3, "address": "b3:9092", "replicas": %d}]}' "${LISTED:-0}" ;;
            'can-stop '[34]) [ -n "$UNREACHABLE" ] || echo '{"canStop": false}'; exit 1 ;;
            'plan 3') if [ -n "$PLANNED" ]; then echo '[{"topic": "t"}]'; else echo '[]'; fi ;;
            'unregister '[34] | 'decommission '[34] | cancel*) echo "did $call" ;;
            'voters list') echo '{"voters": [{"id": 0}]}' ;;
            unregister*) fail 1 ;;
            *) fail 2 ;;
        esac
        END
        chmod +x broker
        . "$1/scripts/lib/package/system-files.sh"
        for program in "${PROGRAMS[@]}"; do ln -s "$(command -v "$program" || echo /missing)" "$program"; done
        export PATH="$folder" TMPDIR="$folder" REPLICAS=3 BROKER_BOOTSTRAP=service:9092 STATEFULSET=set "${@:3}"
        code=0
        sh -euc 'now=0; date() { echo $now; }; sleep() { now=$((now + $1)); }; fetch() { :; }; member() { echo 6; }
            . "$0/retry.sh"; . "$0/$1.sh"' "$1/cluster-configs/helm/broker/files" "$2" 2>&1 || code=$?
        echo "exit $code: $(tr '\n' , <calls)"
        """;

    private const string Advice = "run 'broker cluster unregister 3' yourself.";

    [Theory]
    [InlineData("status", 5)]
    [InlineData("unregister 3", 3)]
    public async Task A_hook_waits_for_the_service_and_for_a_stopping_broker(string failing, int calls)
    {
        string output = await RunAsync("unregister", failing, failures: 2, code: 1);

        Assert.Contains("did unregister 3\ndid unregister 4\nexit 0: ", output);
        Assert.Equal(calls, Count(output, failing));
        Assert.EndsWith("unregister 5,can-stop 5,\n", output);
    }

    [Theory]
    [InlineData("status", 1, "", 31)]
    [InlineData("status", 2, "", 1)]
    [InlineData("unregister 3", 1, "", 91)]
    [InlineData("unregister 3", 1, "LISTED=1", 1)]
    [InlineData("unregister 3", 1, "PLANNED=1", 1)]
    [InlineData("unregister 3", 1, "UNREACHABLE=1", 1)]
    public async Task It_retries_only_what_had_no_effect_and_not_forever(
        string failing, int code, string variable, int calls)
    {
        string output = await RunAsync("unregister", failing, 999, code, variable);

        Assert.Contains("broker: some error", output);
        Assert.Contains($"{Advice}\nexit 0: ", output);
        Assert.Equal(calls, Count(output, failing));
    }

    [Fact]
    public async Task The_drain_skips_only_a_broker_that_never_registered() => Assert.EndsWith(
        "exit 0: status,can-stop 5,voters list,can-stop 4,decommission 4,voters list,"
        + "can-stop 3,plan 3,decommission 3,voters list,\n",
        await RunAsync("drain", "", 0, 0));

    [Theory]
    [InlineData("plan 3", 2, "plan 3,cancel 4,")]
    [InlineData("decommission 3", 1, "plan 3,decommission 3,cancel 4,cancel 3,")]
    [InlineData("can-stop 5", 1, "status,can-stop 5,decommission 5,cancel 5,")]
    public async Task A_failed_drain_is_cancelled_and_not_repeated(string failing, int code, string lastCalls)
    {
        string output = await RunAsync("drain", failing, 1, code);

        Assert.Contains("none is removed", output);
        Assert.DoesNotContain("exit 0", output);
        Assert.EndsWith($"{lastCalls}\n", output);
    }

    private static int Count(string output, string call) =>
        output.Split(": ")[^1].Split(',').Count(each => each == call);

    private static Task<string> RunAsync(string hook, string failing, int failures, int code, string variable = "") =>
        ChildProcess.RunAsync(
            "bash",
            [
                "-ec", Script, "bash", Tree.Root, hook, $"FAILING={failing}", $"FAILURES={failures}", $"CODE={code}",
                .. variable.Length > 0 ? [variable] : (string[])[],
            ]);
}
