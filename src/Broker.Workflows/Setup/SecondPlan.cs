using Broker.Client;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup;

/// <summary>Plans an applied file again, to find what another client has changed meanwhile.</summary>
internal static class SecondPlan
{
    /// <summary>A broker may report its own configs before it has applied their change.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns what still differs, or why that is unknown.</summary>
    /// <param name="pending">The first stage whose changes are yet to be made.</param>
    public static async Task<string[]> FindRemainingAsync(SetupPlan first, SetupScope scope, Stage pending)
    {
        ClusterState cluster = first.Cluster;
        PlanOptions options = first.Options with { Scope = scope, Rotate = [], Progress = _ => { } };
        string[] remaining = [];
        await Waiting.UntilAsync(
            async () => remaining = await CompareAsync(), Timeout, _ => { }, cluster.Clock, cluster.Token);
        return remaining;

        async Task<string[]> CompareAsync()
        {
            try
            {
                SetupPlan second = await SetupPlan.CreateAsync(cluster.Client, first.File, options, cluster.Token);
                return
                [
                    .. from change in second.Changes
                       where change.Stage < pending
                       select second.Locate(change, "it still differs; another client may have changed it"),
                    .. first.Unobserved is [] ? second.Unobserved : [],
                ];
            }
            catch (UsageException refusal)
            {
                return [.. refusal.Lines.Except([Problems.NothingChanged])];
            }
            catch (Exception e) when (e is RequestException or UnreachableException or IOException)
            {
                return [$"the result cannot be checked: {e.Message}"];
            }
        }
    }
}
