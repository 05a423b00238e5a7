using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Waits for a backup point of a topic, and notes what that point must contain.</summary>
internal sealed class BackUp() : OperatorAction("backup", weight: 1)
{
    public override bool IsAudited => true;

    public override bool IsChange => false;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { } topic)
            return null;

        TimeProvider time = context.Transport.Time;
        DateTimeOffset start = time.GetUtcNow();
        TopicRestorePlan? plan = null;
        while (!(plan?.Time > start) || plan.Notes.Any(note => note.Contains("no leader", StringComparison.Ordinal)))
        {
            if (time.GetUtcNow() - start > TimeSpan.FromSeconds(20))
                throw new RetryException($"there is no complete backup point after {start:u}");
            await Task.Delay(TimeSpan.FromMilliseconds(500), time);
            try
            {
                plan = await context.Calls.RunAsync(
                    RestoreOperations.Plan, new(step.Name) { NewName = step.Prefix + "planned" });
            }
            catch (RefusalException refusal) when (refusal.Code == ErrorCode.ResourceNotFound)
            {
                // The topic is newer than the last point.
            }
        }

        return new("a plan for the same topic", after =>
        {
            if (after[step.Name]?.Id != topic.Id || plan.Topics[0].Partitions != topic.Partitions)
                return false;
            context.Backups[step.Name] = new(
                plan.Point, plan.Time, topic,
                [.. before.In(step.Name).Intersect(after.Records).Where(each => each.IsLive)],
                before.Committed.GetValueOrDefault(new(step.Name, 0), -1));
            return true;
        });
    }
}
