using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Creates a backup point, and notes what it must contain of a topic.</summary>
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
        long start = time.GetTimestamp();
        BackupProgress progress = await context.Calls.RunAsync(BackupOperations.Create, new());
        while ((progress = await context.Calls.RunAsync(BackupOperations.Create, new(progress.First))).Point is null)
        {
            if (time.GetElapsedTime(start) > TimeSpan.FromSeconds(20))
                throw new RetryException($"there is no complete backup point: {progress.Problem}");
            await Task.Delay(TimeSpan.FromMilliseconds(500), time);
        }

        long point = progress.Point.Number;
        BackupListing listing = await context.Calls.RunAsync(BackupOperations.List, new(point));
        bool wasPinned = listing.Points.Any(each => each.Number == point && each.IsPinned);
        await context.Calls.RunAsync(BackupOperations.Pin, new(point, IsPinned: false));
        TopicRestorePlan plan;
        try
        {
            plan = await context.Calls.RunAsync(
                RestoreOperations.Plan, new(step.Name) { NewName = step.Prefix + "planned", Point = point });
        }
        catch (RefusalException refusal) when (refusal.Code == ErrorCode.ResourceNotFound)
        {
            // The point has expired, or a late request has deleted the topic.
            throw new RetryException(refusal.Message);
        }

        return new("a pinned point, and a plan for the same topic", after =>
        {
            if (!wasPinned || after[step.Name]?.Id != topic.Id || plan.Topics[0].Partitions != topic.Partitions)
                return false;
            context.Backups[step.Name] = new(
                plan.Point, plan.Time, topic,
                [.. before.In(step.Name).Intersect(after.Records).Where(each => each.IsLive)],
                before.Committed.GetValueOrDefault(new(step.Name, 0), -1));
            return true;
        });
    }
}
