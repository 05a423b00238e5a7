using Broker.Protocol.Admin.Teams;
using static System.StringComparison;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// Limits the bytes of a topic and its dead-letter topic, produces until that is refused, rejects jobs at the limit,
/// and removes the limit. By the third law, the limit refuses no write to another name.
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
            if (team.Limits.Prefix.StartsWith(prefix, Ordinal))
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
            catch (RetryException e) when (e.Message.Contains(Remedy, Ordinal))
            {
                return true;
            }
        });
        foreach (TopicView other in before.Topics.Where(each => !each.Name.StartsWith(topic.Name, Ordinal)))
            await WriteBesideAsync(context, topic, other);
        if (topic.IsQueue)
            await context.Traffic.WorkAsync(topic, 0, Traffic.Reject);
        await LiftAsync(context.Calls, topic.Name);
        return Effect.Any;
    }

    private static async Task WriteBesideAsync(OperatorContext context, TopicView full, TopicView other)
    {
        try
        {
            await context.Traffic.ProduceAsync(other, 0, 1);
        }
        catch (Exception e) when (e is RetryException or RefusalException)
        {
            // A fault or the topic's own policy may refuse it.
            if (e.Message.Contains($"Team '{full.Name}' stores", Ordinal))
                throw new ViolationException("Blocked", $"the limit of {full.Name} refuses a write to {other.Name}");
        }
    }
}
