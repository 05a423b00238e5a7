using Broker.Protocol.Admin.Teams;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// Limits the bytes of a topic and its dead-letter topic, produces until that is refused, rejects jobs at the limit,
/// and removes the limit.
/// </summary>
internal sealed class LimitTeam() : OperatorAction("limit-team", weight: 1)
{
    /// <summary>Part of every refusal at the limit.</summary>
    public const string Remedy = "broker team set";

    public override bool IsAudited => true;

    /// <summary>Removes the limits of all names with a prefix. A late request can have set one again.</summary>
    public static async Task LiftAsync(OperatorCalls calls, string prefix)
    {
        foreach (TeamStatus team in (await calls.RunAsync(TeamOperations.List, new())).Teams)
        {
            if (team.Limits.Prefix.StartsWith(prefix, StringComparison.Ordinal))
                await calls.RunAsync(TeamOperations.Remove, new(team.Limits.Prefix));
        }
    }

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { } topic)
            return null;

        await context.Calls.RunAsync(TeamOperations.Set, new(new TeamLimits(topic.Name) { MaxBytes = 200 }));
        await context.Calls.UntilAsync("a full team to be refused", async () =>
        {
            try
            {
                await context.Traffic.ProduceAsync(topic, 0, 1);
                return false;
            }
            catch (RetryException e) when (e.Message.Contains(Remedy, StringComparison.Ordinal))
            {
                return true;
            }
        });
        if (topic.IsQueue)
            await context.Traffic.WorkAsync(topic, 0, Traffic.Reject);
        await LiftAsync(context.Calls, topic.Name);
        return Effect.Any;
    }
}
