using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Restores the last backup of a topic or queue, under any name. Deleting the topic cancels that.</summary>
internal sealed class Restore() : OperatorAction("restore", weight: 3)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        (string source, string name) = (draw.Name(), draw.Name());
        return $"{draw.Maybe(0.3, $"commit {source}")}; backup {source}; {draw.Maybe(0.8, $"delete-topic {name}")}; "
            + $"{Verb} {source} as={name} {draw.Maybe(0.5, "groups")} {draw.Maybe(0.15, "cancel")}; "
            + $"produce {name}; work {name} mixed";
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        // An older point may have expired.
        DateTimeOffset oldest = context.Transport.Time.GetUtcNow().AddMinutes(-1);
        if (context.Backups.GetValueOrDefault(step.Name) is not { } backup || backup.Time < oldest)
            return null;

        string name = step.NameOf("as") ?? step.Name;
        await context.Calls.RunAsync(
            RestoreOperations.Start,
            new(step.Name) { Point = backup.Point, NewName = step.NameOf("as"), WithGroups = step.Has("groups") });
        if (step.Has("cancel"))
            return await new DeleteTopic().RunAsync(context, new($"delete-topic {name}"), before);

        return new($"{name} with the records, kind and offsets of point {backup.Point}", after =>
        {
            // A restored queue may at once pass the jobs that had been delivered.
            StoredMessage[] due =
                [.. backup.Records.Where(each => !backup.Topic.IsQueue || !context.Ledger.WasDelivered(each.Id))];
            context.Tally.Add(Tally.Restored, due.Length);
            Array.ForEach(due, each => context.Ledger.Restore(each.Id, name));
            return after[name]?.IsQueue == backup.Topic.IsQueue
                && !due.Select(Position).Except(after.In(name).Select(Position)).Any()
                && (!step.Has("groups") || backup.Committed < 0
                    || after.Committed.GetValueOrDefault(new(name, 0), -1) == backup.Committed);
        });

        static (int, int, long) Position(StoredMessage each) => (each.Id, each.At.Partition, each.Offset);
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        view[step.NameOf("as") ?? step.Name] is not null
            ? code == ErrorCode.TopicAlreadyExists
            : code == ErrorCode.UnknownTopicOrPartition && step.Has("cancel");

    /// <summary>Usually undoes a deletion, by a restore or with a new resource of that name.</summary>
    public static string Around(StepGenerator draw, string name, string deletion) => draw.OneOf(
        deletion,
        $"{deletion}; create-queue {name}",
        $"{deletion}; create-{draw.OneOf("queue", "topic")} {name}",
        $"backup {name}; {deletion}; restore {name} {draw.Maybe(0.5, "groups")}");
}
